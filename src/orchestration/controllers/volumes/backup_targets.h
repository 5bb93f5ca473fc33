// The backups that together cover every volume once.
//
// Purity  A function of its argument.
#pragma once

#include "orchestration/controllers/volumes/target.h"

namespace synod::services::volume_ops {

// A shared volume goes with its first writer, and an idle one with its project or by itself.
json::Value backup_targets(const Situation& situation);

}  // namespace synod::services::volume_ops
