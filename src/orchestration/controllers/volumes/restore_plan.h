// How the plans for the nodes of a group become one restore, how that is undone, and how both are
// shown before they begin.
//
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/volumes/target.h"

namespace synod::services::volume_ops {

// `situation`: that of the first of `plans`.
Result<Operation> joined_restore(const Situation& situation, std::vector<Operation> plans,
                                 const Records& records);
// Precondition: the records have the restore, the facts have the volumes of its agents, and the
// target has its place.
Result<Operation> plan_undo(const Situation& situation, const Records& records,
                            std::int64_t wall_ms);
// One line for each effect. `manifests`: of its requests.
std::vector<std::string> describe_restore(const Situation& situation, const Operation& operation,
                                          const std::vector<const json::Value*>& manifests);

}  // namespace synod::services::volume_ops
