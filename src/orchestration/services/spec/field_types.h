// The JSON types of the fields in definitions of apps, pods and jobs, and the members of their
// inner objects. The readers take a value of another type for an absent one, so that "user": 1000
// or "readOnly": "true" would be accepted and ignored.
//
// Only for what users send: what is stored was accepted once, and must go on to load. As
// everywhere, an empty value (null, "", 0, false, [], {}) may stand in any field.
#pragma once

#include "orchestration/services/spec/app_json.h"
#include "platform/json/value.h"

namespace synod::services {

void check_app_types(const json::Value& app, Faults* faults);
void check_pod_types(const json::Value& pod, Faults* faults);
void check_job_types(const json::Value& job, Faults* faults);

}  // namespace synod::services
