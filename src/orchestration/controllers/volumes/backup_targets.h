// The backups that together cover every volume once.
//
// Purity  A function of its argument.
#pragma once

#include "orchestration/controllers/volumes/target.h"

namespace synod::services::volume_ops {

// A shared volume goes with its first writer, and an idle one with its project or by itself.
json::Value backup_targets(const Situation& situation);
// The volumes that each job has written to.
json::Value job_volumes(const Situation& situation);
// Leaves only the targets with these names, one in each line, and all that volumes, projects and
// jobs link to them. Returns the agents of that. "*" leaves all targets, and needs no agent.
std::set<std::string> narrow_to_backups(const std::string& names, Situation* situation);

}  // namespace synod::services::volume_ops
