// A cluster has one container network. Whoever gives it two names expects two, so a namespace may
// use only one name in `networks[].name`. Apps that have a name already can still be changed.
//
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <string>

#include "orchestration/services/core/core.h"

namespace synod::services {

// Why the change is rejected.
std::optional<std::string> second_network_name(const core::Core& core, const core::Deploy& change);

}  // namespace synod::services
