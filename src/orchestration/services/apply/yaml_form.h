// Converts an app's definition between YAML and JSON, for the web console's editor.
//
// Threads  plain functions.
#pragma once

#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::services {

// {"yaml": TEXT} gives {"json": OBJECT}, and the reverse. The definition is not validated.
Result<json::Value> in_other_form(const json::Value& request);

}  // namespace synod::services
