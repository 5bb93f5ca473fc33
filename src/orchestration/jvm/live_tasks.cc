#include "orchestration/jvm/live_tasks.h"

#include <utility>

#include "orchestration/jvm/fields.h"
#include "orchestration/mesos/splice.h"

namespace synod::jvm {
namespace {

constexpr std::uint64_t reason_reconciliation = 9;

enum class Stage { active, ended, lost };

Stage stage_of(std::uint64_t state) {
  switch (state) {
    case 0:  // TASK_STARTING
    case 1:  // TASK_RUNNING
    case 6:  // TASK_STAGING
    case 8:  // TASK_KILLING
      return Stage::active;
    case 2:  // TASK_FINISHED
    case 3:  // TASK_FAILED
    case 4:  // TASK_KILLED
      return Stage::ended;
    default: return Stage::lost;
  }
}

}  // namespace

void LiveTasks::launch(ByteView task_info) {
  tasks_.try_emplace(Bytes(field_of(task_info, 2).body), Task{Bytes(field_of(task_info, 3).body)});
}

bool LiveTasks::take_update(ByteView status) {
  const Bytes id(field_of(status, 1).body);
  const Stage stage = stage_of(field_of(status, 2).value);
  const auto known = tasks_.find(id);
  const bool is_answer =
      field_of(status, 10).value == reason_reconciliation && field_of(status, 11).body.empty();
  // The agent delivers any other state by itself.
  if (is_answer && known != tasks_.end() && std::exchange(known->second.is_asked_about, false) &&
      stage != Stage::lost) {
    return false;
  }
  if (stage != Stage::active) {
    tasks_.erase(id);
  } else if (const ByteView agent = field_of(status, 5).body; !agent.empty()) {
    tasks_[id].agent = agent;
  }
  return true;
}

Bytes LiveTasks::question(std::optional<ByteView> agent) {
  Bytes reconcile;
  for (auto& [id, task] : tasks_) {
    if (!agent || task.agent == *agent) {
      task.is_asked_about = true;
      Bytes one;
      mesos::append_field(one, 1, id);
      mesos::append_field(one, 2, task.agent);
      mesos::append_field(reconcile, 1, one);
    }
  }
  return reconcile;
}

void LiveTasks::show_all_answers() {
  for (auto& [id, task] : tasks_) {
    task.is_asked_about = false;
  }
}

Bytes LiveTasks::with_agent(ByteView kill) const {
  Bytes call(kill);
  const auto known = tasks_.find(Bytes(field_of(kill, 1).body));
  if (known != tasks_.end() && field_of(kill, 2).body.empty()) {
    mesos::append_field(call, 2, known->second.agent);
  }
  return call;
}

}  // namespace synod::jvm
