// What a cluster decides about a project: its group, and whether it is a stack.
//
// Source  docs/decisions/compose.md.
#pragma once

#include <string>
#include <vector>

#include "orchestration/compose/volume_names.h"

namespace synod::compose {

// "my_app" and "my-app" both have the default group /my-app. The later one gets this group below
// it, which is in the same namespace.
std::string second_group_of(const std::string& project);

// Whether the app was translated as a service of a stack, by any release.
bool is_of_stack(const json::Value& app);

}  // namespace synod::compose
