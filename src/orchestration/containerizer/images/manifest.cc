#include "orchestration/containerizer/images/manifest.h"

namespace synod::containerizer {

std::string instance_for(const json::Value& index, std::string_view architecture) {
  for (const json::Value& one : index["manifests"].items()) {
    const json::Value& platform = one["platform"];
    const std::string_view variant = platform["variant"].as_string();
    if (platform["os"].as_string() == "linux" &&
        platform["architecture"].as_string() == architecture &&
        (variant.empty() || variant == "v1" || variant == "v8") &&
        is_sha256_digest(one["digest"].as_string())) {
      return std::string(one["digest"].as_string());
    }
  }
  return "";
}

std::vector<std::string> layer_digests(const json::Value& manifest) {
  std::vector<std::string> digests;
  for (const json::Value& layer : manifest["layers"].items()) {
    digests.emplace_back(layer["digest"].as_string());
  }
  return digests;
}

bool is_sha256_digest(std::string_view digest) {
  return digest.size() == 71 && digest.starts_with("sha256:") &&
         digest.find_first_not_of("0123456789abcdef", 7) == std::string_view::npos;
}

std::string with_docker_layer_types(const json::Value& manifest) {
  json::Value::Array layers = manifest["layers"].items();
  for (json::Value& layer : layers) {
    const std::string type(layer["mediaType"].as_string());
    if (type == "application/vnd.oci.image.layer.v1.tar+gzip") {
      layer.set("mediaType", "application/vnd.docker.image.rootfs.diff.tar.gzip");
    } else if (type == "application/vnd.oci.image.layer.v1.tar") {
      layer.set("mediaType", "application/vnd.docker.image.rootfs.diff.tar");
    }
  }
  const bool is_mixed =
      manifest["mediaType"].as_string() == "application/vnd.docker.distribution.manifest.v2+json" &&
      layers != manifest["layers"].items();
  return is_mixed ? json::to_string(json::Value(manifest).set("layers", layers)) : "";
}

}  // namespace synod::containerizer
