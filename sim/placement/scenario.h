// One run: apps are created, the cluster changes step by step, and in the end it is rebalanced.
#pragma once

#include "sim/coordination/scenario.h"
#include "sim/placement/checkers.h"
#include "sim/verdict.h"

namespace synod::sim::placement {

Verdict run_scenario(const coordination::ScenarioOptions& options);
// The same without its last part, the evictions. Its forecasts are added to `tally`.
Verdict run_forecasts(const coordination::ScenarioOptions& options, Tally* tally);

}  // namespace synod::sim::placement
