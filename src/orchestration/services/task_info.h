// A task as the master is told of it: what runs, where its output and ports are found, who checks
// it.
//
// Source   Marathon's TaskBuilder.scala and EnvironmentHelper.scala.
// Threads  plain functions.
#pragma once

#include <map>
#include <string>

#include "orchestration/services/core/core.h"

namespace mesos::v1 {
class TaskInfo;
}

namespace synod::services {

// What a task finds in its environment; what its app says wins over what Marathon's tasks know.
std::map<std::string, std::string> environment_of(const core::App& app,
                                                  const core::TaskLaunch& launch,
                                                  const std::string& host);

void fill_task(const core::App& app, const core::TaskLaunch& launch, const std::string& agent_id,
               const std::string& host, ::mesos::v1::TaskInfo* task);

}  // namespace synod::services
