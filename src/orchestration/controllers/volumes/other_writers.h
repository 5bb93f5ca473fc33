// The apps that write to a named volume beside those that an operation is about, and the copy that
// keeps their data when the operation replaces it.
//
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/volumes/target.h"

namespace synod::services::volume_ops {

// The instances on that agent that write to it, but no runs of jobs.
std::vector<const Mounter*> writers_on(const Situation& situation, const std::string& agent_id,
                                       const AppVolume& volume);
// The apps and jobs whose data its copy on that agent has, as the caller may see them: "a, b".
// Without the target's app and the others of `set`.
std::string names_of_writers(const Situation& situation, const std::string& agent_id,
                             const AppVolume& volume, const VolumeSet& set);

// Of a volume whose users leave the agent of `set` for `to_agent`: the global app that keeps it,
// because no other app mounts it, or because they only read what that writes on each node. nullptr
// if it goes with them.
const Mounter* global_keeper(const Situation& situation, const VolumeSet& set,
                             const AppVolume& volume, const std::string& to_agent);

// Whether only global apps mount that volume there, and the request is not about one of them.
// Every node has such a volume, so it stays on its node and yields its name to one that moves in.
bool is_only_of_global(const Situation& situation, const std::string& agent_id,
                       const AppVolume& volume);
bool is_only_of_global(const Situation& situation, const VolumeSet& set);
// Whether one of these sites takes a volume of that name from another agent to this one.
bool is_brought_to(const Situation& situation, const std::vector<Site>& sites,
                   const std::string& agent_id, const AppVolume& volume);

// Whether what a restore finds in the place of that part may be more than its app's own data: it is
// on another node, has other writers, or has the directory of another app within.
bool holds_data_of_others(const Situation& situation, const Operation& operation, const Part& part);

// Precondition of these two: the part has `kept_for`, and is committed.
std::string kept_name(const Part& part);
// Where the former data is, and the commands that bring it back.
std::string way_back(const volumes::Catalog& catalog, const Part& part);

}  // namespace synod::services::volume_ops
