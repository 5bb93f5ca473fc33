// The dry run of a change or a drain, as `plan` and the console show it.
#pragma once

#include <string>

#include "orchestration/services/explain/loss_view.h"
#include "orchestration/services/forecast/change_forecast.h"

namespace synod::services {

// Where an app's instances would start, and whom they would preempt. Victims that the caller may
// not see are only counted. `forecast`: null if no master has answered.
json::Value placement_view(const forecast::AppForecast* forecast, const SeesApp& sees);

// A row for each app that a drain moves off the agent. `forecast`: likewise.
json::Value moves_view(const core::Core& core, const std::string& agent_id,
                       const forecast::ChangeForecast* forecast);

}  // namespace synod::services
