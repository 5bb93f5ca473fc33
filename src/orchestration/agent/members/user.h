// Who may order a member of an ensemble, and as whom it runs.
//
// Threads  plain functions.
#pragma once

#include <string>

#include "orchestration/agent/core/core.h"
#include "orchestration/containerizer/plan.h"
#include "orchestration/mesos/member_order.h"

namespace synod::agent {

// The user of the task that holds its resources; "": the agent's own. A member outlives that task,
// so with access control no framework but the app scheduler gets one.
Result<std::string> user_of_member(const core::Core& core, const containerizer::Options& options,
                                   const std::string& framework, const mesos::MemberOrder& order);

}  // namespace synod::agent
