// One run of several stored operations at once, under faults.
#pragma once

#include "sim/coordination/scenario.h"
#include "sim/verdict.h"

namespace synod::sim::stored_operations {

Verdict run_scenario(const coordination::ScenarioOptions& options);

}  // namespace synod::sim::stored_operations
