// One run of a managed ensemble: a storm of changes and faults, a calm, the judgement.
#pragma once

#include "orchestration/controllers/ensembles/core/decide.h"
#include "sim/coordination/scenario.h"
#include "sim/verdict.h"

namespace synod::sim::ensembles {

// `options.planted` is planted in the members.
Verdict run_scenario(const coordination::ScenarioOptions& options,
                     services::ensembles::PlantedBug planted);

}  // namespace synod::sim::ensembles
