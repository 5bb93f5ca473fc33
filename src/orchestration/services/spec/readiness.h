// An app's readiness check: during a deployment a new instance counts once it has been answered.
//
// Marathon asks from its own machine. Here the agent does, by the task's `check`, beside its health
// checks.
//
// Source   Marathon 1.10: readinessCheck.raml, ReadinessBehavior.scala.
// Threads  plain functions.
#pragma once

#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/spec/app_json.h"
#include "platform/json/value.h"

namespace mesos::v1 {
class TaskInfo;
}

namespace synod::services {

void read_readiness(const json::Value& checks, core::App* app, Faults* faults);

// A port of that name must be there.
void check_readiness(const core::App& app, Faults* faults);

// Precondition: the app has one. `ports`: where the instance listens, in the order of the app's.
void fill_readiness(const core::App& app, const std::vector<std::uint32_t>& ports,
                    ::mesos::v1::TaskInfo* task);

// `readinessCheckResults`: of each instance of the newest version, while it is rolled out.
json::Value readiness_view(const core::Core::Entry& entry);

}  // namespace synod::services
