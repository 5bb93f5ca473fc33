// The record of where Compose projects have their named volumes, for when that agent is away.
//
// Source  docs/decisions/3160-what-a-compose-container-owns.md.
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/volumes/app_volumes.h"
#include "orchestration/controllers/volumes/core/operation.h"

namespace synod::services::volume_ops {

// True if `records` has changed. The oldest entries give way to new ones.
bool record_project_volumes(const core::Core::Entry& entry, std::int64_t now_ms, Records* records);

}  // namespace synod::services::volume_ops
