// `synod names --calls`: who calls whom (docs/formats/names.md, /synod/v1/calls).
#pragma once

#include <string>
#include <vector>

#include "cli/apps/names.h"

namespace synod::cli {

// `wanted`: as the user has named them, of `names`; none: all. The exit code.
int list_calls(Session& session, const Target& target, const json::Value& names,
               const std::vector<std::string>& wanted, bool as_json);

}  // namespace synod::cli
