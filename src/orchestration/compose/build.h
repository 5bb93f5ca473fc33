// A service's `build` as flags of `buildah build`.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "orchestration/compose/load.h"

namespace synod::compose {

// All but the Dockerfile and the context.
std::vector<std::string> build_flags(const Project& project, const Node& build);

// The Dockerfile without the --link of COPY and ADD, which only lets BuildKit reuse more layers and
// which older releases of buildah reject. Its lines keep their numbers.
std::string without_link_flags(std::string_view dockerfile);

}  // namespace synod::compose
