// Limits of what agents and balancers send to schedulers about names; rows of the table of
// input_limits.h like all others.
#pragma once

#include "platform/base/input_limits.h"

namespace synod::limits {

inline constexpr Limit followed_names{"followed_names", 2'000, "names",
                                      "a request to follow some names",
                                      "refused (400); an agent that needs more follows all"};
// To read a report keeps a scheduler for a millisecond or two.
inline constexpr Limit report_rows{"report_rows", 250, "rows", "a report of calls",
                                   "refused (400); our servers send several reports"};

}  // namespace synod::limits
