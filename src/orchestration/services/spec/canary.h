// `upgradeStrategy.canary`: which share of the calls a new version gets before it replaces the
// former one. Marathon has no such thing.
//
// Threads  plain functions.
#pragma once

#include "orchestration/services/core/types.h"
#include "orchestration/services/spec/app_json.h"
#include "platform/json/value.h"

namespace synod::services {

// {"weight": 20} or {"weight": [20, 50], "seconds": 60, "hold": true, "failedPercent": 5, "calls":
// 0}; null takes it away.
void read_canary(const json::Value& json, core::App* app, Faults* faults);
// Why the app cannot have one, though it asks for it.
void check_canary(const core::App& app, Faults* faults);
// null if the app has none.
json::Value canary_to_json(const core::App& app);

}  // namespace synod::services
