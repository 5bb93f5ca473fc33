#include "orchestration/agent/images/download.h"

#include <algorithm>
#include <set>

#include "orchestration/agent/images/layers.h"
#include "orchestration/containerizer/images/manifest.h"
#include "platform/base/text/strings.h"

namespace synod::agent {
namespace {

constexpr std::size_t manifest_size_max = 4 << 20;
// Smaller ones recur on many bases, and a wrong stand-in costs a second request.
constexpr std::int64_t stand_in_size_min = 1024;

Result<std::string> blob_path(const std::string& directory, std::string_view digest) {
  if (!containerizer::is_sha256_digest(digest)) {
    return Error{ErrorCode::malformed, "the image names no usable digest: " + std::string(digest)};
  }
  return (directory + "/" + download_blobs + "/").append(digest.substr(7));
}

// Empty for a stand-in.
Result<Bytes> magic_of(ports::Disk& disk, const std::string& path) {
  SYNOD_TRY_ASSIGN(const auto file, disk.open(path, ports::OpenMode::read));
  return file->read_at(0, 2);
}

}  // namespace

Status add_stand_ins(ports::Disk& disk, const std::string& directory) {
  SYNOD_TRY(disk.make_passing_directories(directory + "/" + download_blobs));
  const std::string images = directory.substr(0, directory.rfind('/')) + "/images/";
  std::set<std::string> paths;
  for (const std::string& id : disk.list(images).value_or({})) {
    const Bytes listed =
        ports::read_file(disk, images + id + "/blobs", manifest_size_max).value_or({});
    for (const std::string_view digest : text::fields(listed, "\n")) {
      if (const auto path = blob_path(directory, digest); path && paths.insert(*path).second) {
        SYNOD_TRY(write_layout_file(disk, *path, ""));
      }
    }
  }
  return {};
}

Result<Manifest> downloaded_manifest(ports::Disk& disk, const std::string& directory) {
  Manifest manifest;
  SYNOD_TRY_ASSIGN(manifest.digest, ports::read_file(disk, directory + "/" + download_digest_file,
                                                     manifest_size_max));
  SYNOD_TRY_ASSIGN(const std::string path, blob_path(directory, manifest.digest));
  SYNOD_TRY_ASSIGN(manifest.text, ports::read_file(disk, path, manifest_size_max));
  return manifest;
}

Result<std::vector<Manifest>> downloaded_manifests(ports::Disk& disk,
                                                   const std::string& directory) {
  const auto top = downloaded_manifest(disk, directory);
  if (!top) {
    return Error{ErrorCode::malformed, "the copy of another node does not have its digest"};
  }
  const std::string instance = containerizer::instance_for(json::parse(top->text).value_or({}),
                                                           containerizer::own_architecture);
  if (instance.empty()) {
    return std::vector{*top};
  }
  SYNOD_TRY_ASSIGN(const std::string path, blob_path(directory, instance));
  const auto text = ports::read_file(disk, path, manifest_size_max);
  if (!text) {
    return Error{ErrorCode::malformed, "the copy of another node is not for this processor"};
  }
  return std::vector{*top, Manifest{instance, *text}};
}

Status keep_manifests(ports::Disk& disk, const std::string& directory,
                      const std::vector<Manifest>& manifests) {
  const std::string source = directory + "/image/source";
  SYNOD_TRY(disk.make_passing_directories(source));
  std::set<std::string> written;
  for (const Manifest& one : manifests) {
    if (written.insert(one.digest).second) {
      SYNOD_TRY(write_layout_file(disk, source + "/" + one.digest.substr(7), one.text));
    }
  }
  return write_layout_file(disk, source + "/" + download_digest_file, manifests.front().digest);
}

Result<bool> remove_wrong_stand_ins(ports::Disk& disk, const std::string& directory,
                                    const json::Value& manifest, std::size_t stored) {
  std::vector<std::string> needed = containerizer::layer_digests(manifest);
  const bool has_all = stored >= std::min(needed.size(), stacked_layers_max);
  needed.erase(needed.begin(),
               has_all ? needed.end() : needed.begin() + static_cast<std::ptrdiff_t>(stored));
  for (const json::Value& layer : manifest["fsLayers"].items()) {  // schema 1
    needed.emplace_back(layer["blobSum"].as_string());
  }
  bool found = false;
  for (const std::string& digest : needed) {
    SYNOD_TRY_ASSIGN(const std::string path, blob_path(directory, digest));
    if (const auto magic = magic_of(disk, path); magic && magic->empty()) {
      SYNOD_TRY(disk.remove(path));
      found = true;
    }
  }
  return found;
}

Status finish_download(ports::Disk& disk, const std::string& directory,
                       const std::string& manifest) {
  const std::string layout = directory + "/layout/blobs/sha256";
  SYNOD_TRY(disk.make_passing_directories(layout));
  SYNOD_TRY_ASSIGN(const json::Value read, json::parse(manifest));
  std::string listed;
  for (const json::Value& layer : read["layers"].items()) {
    SYNOD_TRY_ASSIGN(const std::string path, blob_path(directory, layer["digest"].as_string()));
    if (const auto magic = magic_of(disk, path);
        magic && (magic->empty() || *magic == "\x1f\x8b")) {
      SYNOD_TRY(disk.rename(path, layout + path.substr(path.rfind('/'))));
    }
    if (layer["size"].as_int() >= stand_in_size_min) {
      listed.append(layer["digest"].as_string()).append("\n");
    }
  }
  SYNOD_TRY(disk.make_passing_directories(directory + "/image"));
  SYNOD_TRY(write_layout_file(disk, directory + "/image/blobs", listed));
  return write_layout_file(disk, directory + "/" + download_blobs + "/manifest.json", manifest);
}

}  // namespace synod::agent
