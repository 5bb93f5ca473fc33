// The requests that carry out an apply, and how its deployments are judged.
#pragma once

#include "orchestration/controllers/apply/record.h"
#include "orchestration/services/core/core.h"
#include "platform/http/message.h"

namespace synod::applies {

// Their `pass` only names the author.
http::Request submission_of(const Record& record, std::size_t step);
// The routes whose allow lists must be stored before the current step: an app's label could
// publish their paths. None once an app has been submitted.
std::vector<std::size_t> steps_to_restrict(const Apply& apply);
http::Request restriction_of(const Record& record, std::size_t step);
http::Request pruning_of(const services::core::Core& core, const Record& record, Kind kind);
http::Request ensemble_query_of(const Record& record, std::size_t step);

// Known before the step is submitted, so that a new leader finds it and does not repeat it.
std::string deployment_of(const Record& record, std::size_t step);

Rollout rollout_of_apps(const services::core::Core& core, const Record& record, std::size_t step);
// Of a step that is not submitted yet.
bool would_change_nothing(const services::core::Core& core, const Record& record, std::size_t step);
// By the answer to its submission: it is unchanged, lacks a member, and still serves.
bool is_only_degraded(const json::Value& ensemble);
Rollout rollout_of_ensemble(const Step& step, const http::Response& response);

}  // namespace synod::applies
