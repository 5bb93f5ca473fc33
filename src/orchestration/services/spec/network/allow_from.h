// The field `allowFrom`.
//
// Errors   as app_json.h.
// Threads  plain functions.
#pragma once

#include "orchestration/services/spec/app_json.h"

namespace synod::services {

// `value`: null if it is not given.
void read_allow_from(const json::Value* value, core::App* app, Faults* faults);
// Sets the member, if the app has the field.
void write_allow_from(const core::App& app, json::Value* json);

}  // namespace synod::services
