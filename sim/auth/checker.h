// No request succeeds without a live credential and a grant.
//
// What was never granted, and a credential that was never issued, fail always. What has ended:
//   - fails at once if it has expired, or if the request changes the rules;
//   - fails on a server that has started since, or has stored a later change;
//   - fails after leader_lag_max on a leading master or scheduler, whatever the faults;
//   - fails after quiet_lag_max everywhere while the cluster is quiet, and open streams are silent
//     after stream_lag_max.
// Only a server that is cut off from the coordinators may go on with the rules that it knows.
//
// So that rejecting everybody does not pass, a quiet cluster must accept what is valid.
#pragma once

#include <string>
#include <vector>

#include "sim/auth/history.h"

namespace synod::sim::auth {

inline constexpr Duration quiet_lag_max = Duration::seconds(1);
inline constexpr Duration stream_lag_max = Duration::seconds(3);
inline constexpr Duration leader_lag_max = Duration::seconds(6);  // three session timeouts

// One sentence for each call that breaks this.
std::vector<std::string> check(const History& history);

}  // namespace synod::sim::auth
