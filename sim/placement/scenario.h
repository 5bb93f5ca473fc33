// One run: apps are created, the cluster changes step by step, and in the end it is rebalanced.
#pragma once

#include "sim/coordination/scenario.h"
#include "sim/verdict.h"

namespace synod::sim::placement {

Verdict run_scenario(const coordination::ScenarioOptions& options);

}  // namespace synod::sim::placement
