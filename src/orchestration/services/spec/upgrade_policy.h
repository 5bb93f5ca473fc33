// The members of `upgradeStrategy` that say when a deployment fails and what happens then:
// progressDeadlineSeconds, minHealthySeconds, autoRevert. Marathon has none of them.
#pragma once

#include "orchestration/services/core/types.h"
#include "orchestration/services/spec/app_json.h"
#include "platform/json/value.h"

namespace synod::services {

// Reads those that `strategy` has; null restores the default.
void read_upgrade_policy(const json::Value& strategy, core::App* app, Faults* faults);
void check_upgrade_policy(const core::App& app, Faults* faults);
// An object with those that the app sets.
json::Value upgrade_policy_to_json(const core::App& app);

}  // namespace synod::services
