// A Dockerfile as every release of buildah builds it right. Its lines keep their numbers.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace synod::compose {

// Of `RUN --mount=type=bind`.
struct BindMount {
  std::string from;    // "": the context
  std::string source;  // as written, so it may have variables
  bool is_writable = false;
  bool may_be_stage = false;  // `from`
};
// A word that changes whenever the mounted files do.
using MountDigest = std::function<std::string(const BindMount&)>;

// - Drops the --link of COPY and ADD, which only lets BuildKit reuse more layers.
// - Gives each bind mount its type, an absolute target, and its digest in an option without effect:
//   buildah 1.28 finds a cached RUN by its text alone.
std::string dockerfile_for_buildah(std::string_view dockerfile, const MountDigest& digest_of);

}  // namespace synod::compose
