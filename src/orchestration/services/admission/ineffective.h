// Labels and fields that an app's definition can hold, but that would not do what they say. Earlier
// releases stored such apps, so this is asked when an app is submitted, never when it is loaded.
//
// Threads  plain functions.
#pragma once

#include <string>

#include "orchestration/services/core/core.h"
#include "orchestration/services/spec/app_json.h"

namespace synod::services {

Faults ineffective_settings(const core::App& app);

// The first of these that no kept version of the app has; "" if there is none. So a stored app can
// still be scaled, changed and rolled back.
std::string new_ineffective_setting(const core::Core& core, const core::App& app);

}  // namespace synod::services
