// What keeps a stateful app's data and service through the loss of a node.
//
// Source  docs/high-availability.md.
#pragma once

#include "orchestration/services/core/core.h"
#include "orchestration/services/explain/loss_view.h"
#include "platform/json/value.h"

namespace synod::services {

// {"kind", "text"}; null for an app without volumes, a job's run and an ensemble's member.
json::Value protection_of(const core::App& app);
// The same for all apps that have one, with "app".
json::Value stateful_apps(const core::Core& core, const SeesApp& sees);

}  // namespace synod::services
