// What a registry's manifest lists, and which processor an image is for.
//
// Source  OCI image-spec 1.0; Docker's manifests of schema 1 and 2.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "platform/json/value.h"

namespace synod::containerizer {

// As images name it. Empty: skopeo alone knows.
inline constexpr std::string_view own_architecture =
#ifdef __x86_64__
    "amd64";
#elif defined(__aarch64__)
    "arm64";
#else
    "";
#endif

// The digest of the index's image that runs on every Linux machine of that architecture, or "".
std::string instance_for(const json::Value& index, std::string_view architecture);

// From the bottom up. None for schema 1, whose layers change when it is converted.
std::vector<std::string> layer_digests(const json::Value& manifest);

bool is_sha256_digest(std::string_view digest);

// Of a manifest of Docker's kind that has layers of OCI's, which skopeo rejects: the same with
// Docker's media types. Otherwise "".
std::string with_docker_layer_types(const json::Value& manifest);

}  // namespace synod::containerizer
