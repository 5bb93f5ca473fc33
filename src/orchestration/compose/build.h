// A service's `build` as flags of `buildah build`.
#pragma once

#include <string>
#include <vector>

#include "orchestration/compose/load.h"

namespace synod::compose {

// All but the Dockerfile and the context.
std::vector<std::string> build_flags(const Project& project, const Node& build);

}  // namespace synod::compose
