#include "orchestration/agent/counters.h"

namespace synod::agent {

Counters::Counters() {
  // An agent that cannot recover exits, so recovery_errors stays 0.
  for (const char* name : {"tasks_finished", "tasks_failed", "tasks_killed", "tasks_lost",
                           "tasks_gone", "executors_terminated", "container_launch_errors",
                           "valid_status_updates", "recovery_errors"}) {
    counts_[std::string("slave/") + name] = 0;
  }
}

void Counters::take(const core::Record& record) {
  if (std::holds_alternative<core::ContainerEnded>(record)) {
    ++counts_["slave/executors_terminated"];
  }
  const auto* taken = std::get_if<core::UpdateTaken>(&record);
  if (taken == nullptr) {
    return;
  }
  ++counts_["slave/valid_status_updates"];
  if (is_terminal(taken->update.state)) {
    ++counts_["slave/tasks_" + short_name(taken->update.state)];
  }
  if (taken->update.reason == core::Reason::container_launch_failed) {
    ++counts_["slave/container_launch_errors"];
  }
}

}  // namespace synod::agent
