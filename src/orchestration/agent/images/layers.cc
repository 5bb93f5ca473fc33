#include "orchestration/agent/images/layers.h"

#include <algorithm>

#include "orchestration/agent/images/unpack_layers.sh.h"
#include "orchestration/containerizer/images/manifest.h"
#include "platform/access/digest.h"
#include "platform/base/text/strings.h"

namespace synod::agent {
namespace {

using Json = json::Value;

constexpr std::size_t layer_name_size = 32;  // hexadecimal digits

Result<json::Value> add_blob(ports::Disk& disk, const std::string& layout, const char* type,
                             const json::Value& document) {
  const std::string text = json::to_string(document);
  const std::string name = access::to_hex(access::sha256(text));
  const std::string path = layout + "/blobs/sha256/" + name;
  SYNOD_TRY_ASSIGN(const bool is_there, disk.exists(path));
  SYNOD_TRY(is_there ? Status() : write_layout_file(disk, path, text));
  return json::Value::object({{"mediaType", std::string("application/vnd.oci.image.") + type},
                              {"digest", "sha256:" + name},
                              {"size", static_cast<std::uint64_t>(text.size())}});
}

// A line for each blob: its digest, and that of its content.
std::string parts_text(const Json::Array& blobs, const Json::Array& contents) {
  const auto checked = [](const Json& digest) {
    return containerizer::is_sha256_digest(digest.as_string()) ? digest.as_string() : "none";
  };
  std::string text;
  for (std::size_t i = 0; i < blobs.size(); ++i) {
    text.append(checked(blobs[i]["digest"])).append(" ").append(checked(contents[i])).append("\n");
  }
  return text;
}

}  // namespace

std::vector<std::string> layer_names(const std::vector<std::string>& digests) {
  std::string chain;
  std::vector<std::string> names;
  for (const std::string& digest : digests) {
    chain = access::to_hex(access::sha256(chain.append(" ").append(digest)));
    names.resize(std::min(names.size() + 1, stacked_layers_max));
    names.back() = chain.substr(0, layer_name_size);
  }
  if (names.empty()) {  // an overlay needs a lower directory
    names.emplace_back("empty");
  }
  return names;
}

Status write_layout_file(ports::Disk& disk, const std::string& path, const std::string& text) {
  SYNOD_TRY_ASSIGN(const auto file, disk.open(path, ports::OpenMode::create));
  return file->write_at(0, text);
}

Status split_image(ports::Disk& disk, const std::string& directory, const json::Value& manifest,
                   const json::Value& config, const std::vector<std::string>& names) {
  const std::string layout = directory + "/layout";
  const Json::Array& blobs = manifest["layers"].items();
  const Json::Array& contents = config["rootfs"]["diff_ids"].items();
  if (blobs.size() != contents.size()) {
    return Error{ErrorCode::malformed, "its manifest and its configuration list different layers"};
  }
  Json images = Json::array();
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto part = [&](const Json::Array& all) {
      const auto first = all.begin() + static_cast<std::ptrdiff_t>(i);
      return Json::Array(first, i + 1 == names.size() ? all.end() : first + 1);
    };
    SYNOD_TRY(write_layout_file(disk, layout + "/" + names[i] + ".parts",
                                parts_text(part(blobs), part(contents))));
    const Json files = Json::object({{"type", "layers"}, {"diff_ids", part(contents)}});
    SYNOD_TRY_ASSIGN(const Json its_config,
                     add_blob(disk, layout, "config.v1+json", Json::object({{"rootfs", files}})));
    SYNOD_TRY_ASSIGN(
        Json image,
        add_blob(
            disk, layout, "manifest.v1+json",
            Json::object({{"schemaVersion", 2}, {"config", its_config}, {"layers", part(blobs)}})));
    images.push(
        image.set("annotations", Json::object({{"org.opencontainers.image.ref.name", names[i]}})));
  }
  SYNOD_TRY(disk.remove(layout + "/index.json"));
  return write_layout_file(
      disk, layout + "/index.json",
      json::to_string(Json::object({{"schemaVersion", 2}, {"manifests", images}})));
}

std::vector<std::string> unpack_program(const std::vector<std::string>& names, std::size_t stored,
                                        const std::string& architecture,
                                        const std::string& program) {
  using containerizer::own_architecture;
  // With the 32-bit programs that such a processor may run.
  const char* native = architecture == own_architecture || architecture.empty() ? ""
                       : own_architecture == "amd64"                            ? "3e00 0300"
                       : own_architecture == "arm64"                            ? "b700 2800"
                                                                                : "";
  std::vector<std::string> argv = {"unshare", "--mount",        "/bin/sh",
                                   "-c",      unpack_layers_sh, std::to_string(stored),
                                   native,    program};
  argv.append_range(names);
  return argv;
}

Status store_layers(ports::Disk& disk, const std::string& directory, const std::string& store) {
  const std::string unpacked = directory + "/new/";
  SYNOD_TRY_ASSIGN(const auto names, disk.list(directory + "/new"));
  for (const std::string& name : names) {
    const std::string path = (store + "/").append(name);
    SYNOD_TRY_ASSIGN(const bool is_there, disk.exists(path));
    SYNOD_TRY(is_there ? Status() : disk.rename(unpacked + name, path));
  }
  return disk.sync_directory(store);
}

std::vector<std::string> layers_of_image(ports::Disk& disk, const std::string& directory) {
  constexpr std::size_t size_max = 4096;
  const Bytes listed = ports::read_file(disk, directory + "/layers", size_max).value_or({});
  std::vector<std::string> names;
  for (const std::string_view name : text::fields(listed, "\n")) {
    names.emplace_back(name);
  }
  return names;
}

}  // namespace synod::agent
