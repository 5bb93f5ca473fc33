// One run of access control: rights are turned on, then two storms, each with a calm behind it.
#pragma once

#include "sim/resources/scenario.h"

namespace synod::sim::auth {

Verdict run_scenario(const coordination::ScenarioOptions& options,
                     const resources::Starters& starters, PlantedTaskBug planted);

}  // namespace synod::sim::auth
