// Restarts of a task by its executor while no master can be reached.
//
// Source   docs/decisions/agent.md.
// Threads  plain functions.
#pragma once

#include <optional>

#include "platform/base/instant.h"

namespace mesos::v1 {
class TaskInfo;
}  // namespace mesos::v1

namespace synod::mesos {

struct LocalRestart {
  bool after_success = true;
  Duration backoff_first;
  Duration backoff_max;
};

void request_local_restart(const LocalRestart& policy, ::mesos::v1::TaskInfo* task);
std::optional<LocalRestart> local_restart_of(const ::mesos::v1::TaskInfo& task);

// The data of an executor's MESSAGE, and of its agent's two answers.
inline constexpr char master_question[] = "synod.master ?";
inline constexpr char master_present[] = "synod.master present";
inline constexpr char master_absent[] = "synod.master absent";
// Longer than a failover usually takes.
inline constexpr Duration master_absent_after = Duration::seconds(5);

}  // namespace synod::mesos
