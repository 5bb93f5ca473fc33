// What a rollback restores, and which versions are kept for it.
//
// Purity  Plain functions.
#pragma once

#include <cstdint>
#include <vector>

#include "orchestration/services/core/deployment.h"

namespace synod::services {

// The number of instances after a rollback from `current` to `target`. A count that a later
// definition brought is undone, one that scaling set is kept, and a running app is not stopped.
std::uint32_t instances_after_rollback(const core::Versions& versions, const core::App& current,
                                       const core::App& target);

// The versions that stay in the history: the last `versions_max`, and the first of each of the last
// `versions_max` definitions, so that scaling pushes no definition out.
// `definitions`: of each version, the newest first, when its definition began.
std::vector<bool> versions_to_keep(const std::vector<std::int64_t>& definitions);

}  // namespace synod::services
