// What was changed of an app, for people who look for what went wrong since.
#pragma once

#include <string>

#include "orchestration/services/core/core.h"

namespace synod::services {

// "env.REGION, cpus", three at most; never values, for some are secret. "": nothing but the number
// of instances, or nothing.
std::string changed_parts(const core::App& before, const core::App& after);

// Behind a note that it is wanted: "; ann changed env.REGION". "" if nobody knows.
std::string change_said(const core::Core& core, const std::string& app);

}  // namespace synod::services
