// The label discovery.callers.
//
// Purity  Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "network/names/core/types.h"

namespace synod::names::core {

// "shop/web" is that app, "shop/team/" every app below. nullopt: there is no such label.
std::optional<std::vector<std::string>> admitted_callers(const App& app);

}  // namespace synod::names::core
