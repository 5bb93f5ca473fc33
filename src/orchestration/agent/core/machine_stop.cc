// The machine shuts down. Frameworks hear of it first, by an update of each running task, and have
// a moment to take it out of service. Then every task gets its grace period. No step depends on a
// master, since the whole cluster may be shutting down.
#include <algorithm>

#include "orchestration/agent/core/core.h"

namespace synod::agent::core {
namespace {

constexpr const char* machine_stops_text = "Its machine is shutting down";

}  // namespace

void Core::on(const MachineStopping& /*event*/) {
  if (stopping_ || machine_stop_ != MachineStop::none) {
    return;
  }
  note(NoteLevel::info, "the machine is shutting down: stopping all tasks");
  machine_stop_ = MachineStop::withdrawing;
  machine_stop_deadline_ = now_;
  if (!registered()) {
    return;
  }
  for (const auto& [key, task] : tasks_) {
    const auto running = std::ranges::find(task.told, TaskState::running, &Update::state);
    if (task.state != TaskState::running || task.kill || running == task.told.end()) {
      continue;
    }
    Update notice = *running;  // with its addresses and its health
    notice.uuid = fresh_uuid();
    notice.source = Source::agent;
    notice.reason = Reason::agent_restarted;
    notice.message = machine_stops_text;
    notice.at = wall_;
    take_update(key, task.executor, std::move(notice), nullptr);
    machine_stop_deadline_ = now_ + options_.withdrawal_time;
  }
}

// After each event.
void Core::advance_machine_stop() {
  if (machine_stop_ == MachineStop::withdrawing &&
      (now_ >= machine_stop_deadline_ || executors_.empty())) {
    machine_stop_ = MachineStop::ending;
    machine_stop_deadline_ = Instant::max();
    for (auto& [key, executor] : executors_) {
      shutdown_executor(
          executor, Termination{TaskState::killed, Reason::agent_restarted, machine_stops_text});
    }
  }
  if (machine_stop_ == MachineStop::ending && executors_.empty()) {
    machine_stop_ = MachineStop::reporting;
    machine_stop_deadline_ = now_ + options_.last_updates_time;
  }
  if (machine_stop_ != MachineStop::reporting) {
    return;
  }
  const bool is_heard = !registered() || std::ranges::all_of(tasks_, [](const auto& one) {
    return one.second.updates.empty();
  });
  if ((is_heard && durable_seq_ == last_seq_) || now_ >= machine_stop_deadline_) {
    machine_stop_ = MachineStop::done;
    machine_stop_deadline_ = Instant::max();
    emit(Exit{"the machine is shutting down"});
  }
}

// So that its framework does not take the end for a failure of the task.
void Core::blame_machine_stop(const Task& task, Update& update) const {
  if (machine_stop_ != MachineStop::none && update.state == TaskState::killed && !task.kill) {
    update.reason = Reason::agent_restarted;
    update.message = machine_stops_text;
  }
}

}  // namespace synod::agent::core
