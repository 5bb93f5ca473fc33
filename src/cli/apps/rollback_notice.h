// What `synod rollback` is about to change, in one line.
#pragma once

#include <string>

#include "platform/json/value.h"

namespace synod::cli {

// `current`, `target`: definitions. `version`: the target's entry in the app's history. Names
// fields and no values, which may be sensitive.
std::string rollback_notice(const json::Value& current, const json::Value& target,
                            const json::Value& version);

}  // namespace synod::cli
