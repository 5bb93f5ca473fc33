// Whether an app may be on its machines what it wishes to be there, by the limits of its place.
// Agents ask the same of each of its tasks.
//
// Purity  A function of its arguments.
#pragma once

#include <optional>
#include <string>

#include "orchestration/services/core/types.h"

namespace synod::access {
struct Walls;
}

namespace synod::services {

// Why not, in a sentence that says who can help.
std::optional<std::string> why_beyond(const access::Walls& walls, const core::App& app);

// What an app that has run without limits loses, because its image then gets another user.
std::optional<std::string> why_user_changes(const access::Walls& walls, const core::App& app);

}  // namespace synod::services
