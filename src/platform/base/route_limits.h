// Limits of the ingress; rows of the table of input_limits.h.
#pragma once

#include "platform/base/input_limits.h"

namespace synod::limits {

// Each host repeats the paths and groups, so short labels could ask for gigabytes.
inline constexpr Limit app_routes{
    "app_routes", 20'000, "ingress routes", "an app",
    "not served, with a warning; a route counts once for each 256 bytes"};

}  // namespace synod::limits
