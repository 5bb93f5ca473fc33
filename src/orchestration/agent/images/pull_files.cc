#include "orchestration/agent/images/pull_files.h"

#include "orchestration/agent/images/layers.h"
#include "orchestration/containerizer/images/credentials.h"
#include "orchestration/containerizer/images/manifest.h"
#include "platform/access/digest.h"
#include "platform/json/value.h"

namespace synod::agent {

namespace {

constexpr std::size_t document_size_max = 4 << 20;

Status make_file(ports::Disk& disk, const std::string& path, const std::string& text) {
  SYNOD_TRY_ASSIGN(const auto file, disk.open(path, ports::OpenMode::create));
  return file->write_at(0, text);
}

// The document behind a digest; fails unless the digest is one of files here.
Result<json::Value> read_blob(ports::Disk& disk, const std::string& layout,
                              const std::string& digest, std::string* text) {
  const std::string algorithm = "sha256:";
  const std::string name =
      digest.starts_with(algorithm) ? digest.substr(algorithm.size()) : std::string();
  if (name.size() != 64 || name.find_first_not_of("0123456789abcdef") != std::string::npos) {
    return Error{ErrorCode::malformed, "the image names no usable digest: " + digest};
  }
  SYNOD_TRY_ASSIGN(*text,
                   ports::read_file(disk, layout + "/blobs/sha256/" + name, document_size_max));
  return json::parse(*text);
}

std::string with_health_check(json::Value config, const std::string& original_config) {
  const json::Value original = json::parse(original_config).value_or(json::Value());
  json::Value inner = config["config"];
  if (original["config"].find("Healthcheck") != nullptr && inner.is_object()) {
    for (const char* name : {"Healthcheck", "Shell"}) {
      inner.set(name, original["config"][name]);
    }
    config.set("config", std::move(inner));
  }
  return json::to_string(config);
}

}  // namespace

std::string usual_credentials(ports::Disk& disk,
                              const std::map<std::string, std::string>& environment,
                              const std::string& registry) {
  struct Place {
    const char* variable;
    const char* path;
  };
  for (const Place& place :
       {Place{"REGISTRY_AUTH_FILE", ""}, Place{"XDG_RUNTIME_DIR", "/containers/auth.json"},
        Place{"DOCKER_CONFIG", "/config.json"}, Place{"HOME", "/.docker/config.json"},
        Place{"HOME", "/.dockercfg"}}) {
    const auto variable = environment.find(place.variable);
    if (variable == environment.end() || variable->second.empty()) {
      continue;
    }
    auto text = ports::read_file(disk, variable->second + place.path, document_size_max);
    if (text && containerizer::speaks_for(*text, registry)) {
      return std::move(*text);
    }
  }
  return "";
}

Status write_credentials(ports::Disk& disk, const std::string& directory, const std::string& file,
                         const std::string& registry) {
  SYNOD_TRY(disk.make_passing_directories(directory + "/login"));
  SYNOD_TRY(disk.set_owner(directory + "/login", ""));
  SYNOD_TRY(make_file(disk, directory + "/" + credentials_file, file));
  return make_file(disk, directory + "/login/curl", containerizer::login_for(file, registry));
}

std::uint64_t arrived_bytes(ports::Disk& disk, const std::string& directory) {
  std::uint64_t bytes = 0;
  for (const char* folder : {"/download/blobs/sha256/", "/download/", "/layers/"}) {
    const auto names = disk.list(directory + folder);
    for (const std::string& name : names ? *names : std::vector<std::string>()) {
      if (name == "blobs" || name == "index.json" || name == "oci-layout") {
        continue;
      }
      const auto file = disk.open(directory + folder + name, ports::OpenMode::read);
      bytes += file ? (*file)->size().value_or(0) : 0;
    }
  }
  return bytes;
}

Result<Described> describe_image(ports::Disk& disk, const std::string& directory,
                                 const std::string& original_config,
                                 std::vector<std::string> digests) {
  const std::string layout = directory + "/layout";
  SYNOD_TRY_ASSIGN(const std::string index_text,
                   ports::read_file(disk, layout + "/index.json", document_size_max));
  SYNOD_TRY_ASSIGN(const json::Value index, json::parse(index_text));
  const json::Value* digest = index.at_path("manifests.0.digest");
  const std::string id(digest == nullptr ? "" : digest->as_string());
  std::string text;
  SYNOD_TRY_ASSIGN(const json::Value manifest, read_blob(disk, layout, id, &text));
  SYNOD_TRY_ASSIGN(
      const json::Value config,
      read_blob(disk, layout, std::string(manifest["config"]["digest"].as_string()), &text));
  const std::string_view system = config["os"].as_string();
  if (!system.empty() && system != "linux") {
    return Error{ErrorCode::unsupported, "it is an image for " + std::string(system)};
  }
  if (digests.size() != manifest["layers"].items().size()) {  // a file, or of schema 1
    digests = containerizer::layer_digests(manifest);
  }
  Described image{"", layer_names(digests), std::string(config["architecture"].as_string())};
  std::string listed;
  for (const std::string& name : image.layers) {
    listed.append(name).append("\n");
  }
  const std::string whole = with_health_check(config, original_config);
  image.id = access::to_hex(access::sha256(listed + whole));
  SYNOD_TRY(disk.make_passing_directories(directory + "/image"));
  SYNOD_TRY(make_file(disk, directory + "/image/config.json", whole));
  SYNOD_TRY(make_file(disk, directory + "/image/layers", listed));
  SYNOD_TRY(split_image(disk, directory, manifest, config, image.layers));
  return image;
}

}  // namespace synod::agent
