// The field `suspensions` of an app's record.
//
// Source  docs/formats/operations.md.
#pragma once

#include "orchestration/services/core/types.h"
#include "platform/json/value.h"

namespace synod::services {

void write_suspensions(const core::Record& record, json::Value* json);
void read_suspensions(const json::Value& json, core::Record* record);

}  // namespace synod::services
