// The members of `unreachableStrategy` that Marathon does not have.
//
// Source  docs/high-availability.md.
#pragma once

#include "orchestration/services/spec/app_json.h"
#include "platform/json/value.h"

namespace synod::services {

// A shorter lease would stop tasks during a failover of the masters.
inline constexpr Duration lease_min = Duration::seconds(15);
inline constexpr Duration lease_max = Duration::seconds(86'400);

void read_failover(const json::Value& strategy, core::App* app, Faults* faults);
// As written, or the default for the only writer of a network volume; 0: none.
Duration lease_length(const core::App& app);
void check_failover(const core::App& app, Faults* faults);

}  // namespace synod::services
