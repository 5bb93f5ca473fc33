// Why a job needs attention, for `synod status`.
#pragma once

#include "orchestration/services/jobs/types.h"
#include "platform/json/value.h"

namespace synod::services {

// {"state": "Blocked" or "Failed", "run", "since_ms", "message"}; null if there is none.
json::Value job_problem(const jobs::Record& record);

}  // namespace synod::services
