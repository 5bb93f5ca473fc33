// Which owners of volumes are saved together: the groups of controllers/volumes/core/groups.h.
//
// Purity  Functions of their arguments.
#pragma once

#include <vector>

#include "cli/duties/stateful_apps.h"

namespace synod::cli {

// Every name is in one group. Readers of a named volume belong to its group, since their copies
// have that volume too.
std::vector<std::set<std::string>> backup_groups(const std::map<std::string, AppVolumes>& owners);
// An operation can name further instances and idle volumes on its node, and nothing else.
inline bool can_join_copy(const AppVolumes& owner) {
  return owner.target.is_null() || !owner.idle_ids.empty();
}

}  // namespace synod::cli
