// What the scheduler's core says about the apps of an operation.
//
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/volumes/app_volumes.h"
#include "orchestration/controllers/volumes/core/decide.h"

namespace synod::services::volume_ops {

AppView app_view_of(const core::Core& core, const Operation& operation, const std::string& app);
// Without locks, times and outcomes.
View view_of(const core::Core& core, const Operation& operation);
// The named volumes and directories that it reads or writes.
std::set<volumes::Key> keys_of(const Operation& operation);

}  // namespace synod::services::volume_ops
