// Limits of the scheduler of apps that only its own folders meet; rows of the table of
// input_limits.h like all others.
#pragma once

#include "platform/base/input_limits.h"

namespace synod::limits {

// Of one node: ZooKeeper's servers take requests of 1,048,575 bytes, and a write has other parts.
inline constexpr Limit app_size{"app_size", 1'000'000, "bytes",
                                "a stored app, with the version that it replaces",
                                "rejected (413)"};
// Each host repeats the paths and groups, so short labels could ask for gigabytes.
inline constexpr Limit app_routes{
    "app_routes", 20'000, "ingress routes", "an app",
    "served last, with a warning; a route counts once for each 256 bytes"};
inline constexpr Limit group_levels{"group_levels", 30, "levels", "a submitted group",
                                    "rejected (422)"};
inline constexpr Limit event_listeners{"event_listeners", 2'000, "listeners",
                                       "the event stream of an app scheduler", "rejected (503)"};
}  // namespace synod::limits
