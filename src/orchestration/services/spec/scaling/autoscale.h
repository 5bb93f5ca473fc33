// The field `autoscale`.
//
// Errors   as app_json.h.
// Threads  plain functions.
#pragma once

#include "orchestration/services/spec/app_json.h"

namespace synod::services {

// `value`: null if it is not given. An empty one turns autoscaling off.
void read_autoscale(const json::Value* value, core::App* app, Faults* faults);
void check_autoscale(const core::App& app, Faults* faults);
// Sets that member, if the app has the field.
void write_autoscale(const core::App& app, const std::string& member, json::Value* json);

}  // namespace synod::services
