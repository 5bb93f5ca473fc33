// The request and the answer of /synod/v1/projects/placement.
//
// Format  docs/formats/projects.md.
#pragma once

#include "orchestration/controllers/projects/core/planning.h"

namespace synod::projects {

// With only those keys of the file that decide where services run, and so without its passwords.
json::Value to_json(const PlanRequest& request);
// too_large: it would take too long to plan, and `is_bounded`.
Result<PlanRequest> plan_request_from(const json::Value& json, bool is_bounded = true);

json::Value to_json(const Result<Plan>& plan);
Result<Plan> plan_from(const json::Value& json);

}  // namespace synod::projects
