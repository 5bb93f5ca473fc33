// A namespace's share of the stored volume operations.
//
// Source  docs/quotas.md, "What namespaces share".
#pragma once

#include <functional>
#include <map>
#include <string>

#include "orchestration/controllers/volumes/core/operation.h"

namespace synod::services::volume_ops {

// False if its namespace cannot start another one. Otherwise surplus results are dropped.
bool make_room_for(const Operation& operation, std::map<std::string, Operation>& all,
                   const std::function<bool(const std::string& id)>& is_running);

}  // namespace synod::services::volume_ops
