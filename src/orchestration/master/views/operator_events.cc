// SUBSCRIBE of operators: what happened is what differs between two pictures. Pieces that did not
// change are the same ones, so a quiet cluster costs a walk over pointers.
#include <algorithm>
#include <map>
#include <set>

#include "orchestration/master/protocol/document_parts.h"
#include "orchestration/master/protocol/operator_messages.h"
#include "orchestration/master/protocol/outgoing.h"
#include "orchestration/master/views/operator_answers.h"
#include "orchestration/translate/task_state.h"

namespace synod::master {

namespace {

using TaskName = std::pair<core::FrameworkId, core::TaskId>;
using Tasks = std::map<TaskName, const core::TaskView*>;

class Differences {
 public:
  Differences(const core::View& before, const core::View& now) : before_(before), now_(now) {}

  std::vector<OperatorEvent> find() {
    compare_frameworks();
    compare_agents();
    compare_tasks();
    for (const auto& [id, framework] : gone_) {
      *add(OperatorEvent::FRAMEWORK_REMOVED).mutable_framework_removed()->mutable_framework_info() =
          message_of(*framework, before_).framework_info();
    }
    return std::move(events_);
  }

 private:
  OperatorEvent& add(OperatorEvent::Type type) {
    events_.emplace_back().set_type(type);
    return events_.back();
  }

  static FrameworkMessage message_of(const core::FrameworkView& framework, const core::View& view) {
    FrameworkMessage out;
    fill(framework, view, out);
    return out;
  }

  void compare_frameworks() {
    for (const auto& framework : before_.frameworks) {
      gone_[framework->id] = framework.get();
    }
    for (const auto& framework : now_.frameworks) {
      const auto known = gone_.find(framework->id);
      if (known == gone_.end()) {
        *add(OperatorEvent::FRAMEWORK_ADDED).mutable_framework_added()->mutable_framework() =
            message_of(*framework, now_);
        continue;
      }
      const core::FrameworkView& old = *known->second;
      if (&old != framework.get()) {
        changed_frameworks_.emplace_back(&old, framework.get());
        if (old.reregistered_at != framework->reregistered_at || !(old.info == framework->info)) {
          *add(OperatorEvent::FRAMEWORK_UPDATED).mutable_framework_updated()->mutable_framework() =
              message_of(*framework, now_);
        }
      }
      gone_.erase(known);
    }
  }

  void compare_agents() {
    std::map<core::AgentId, const core::AgentView*> left;
    for (const auto& agent : before_.agents) {
      if (is_there(*agent)) {
        left[agent->id] = agent.get();
      }
    }
    for (const auto& agent : now_.agents) {
      if (!is_there(*agent)) {
        continue;
      }
      const auto known = left.find(agent->id);
      if (known == left.end()) {
        fill(*agent, *add(OperatorEvent::AGENT_ADDED).mutable_agent_added()->mutable_agent());
        take_tasks(*agent, now_tasks_);
        continue;
      }
      if (known->second != agent.get()) {
        take_tasks(*known->second, old_tasks_);
        take_tasks(*agent, now_tasks_);
      }
      left.erase(known);
    }
    const auto is_lost = [this](const core::AgentId& id) {
      return std::any_of(now_.unreachable.begin(), now_.unreachable.end(),
                         [&](const auto& lost) { return lost.id == id; }) ||
             std::any_of(now_.gone.begin(), now_.gone.end(),
                         [&](const auto& lost) { return lost.id == id; });
    };
    for (const auto& [id, agent] : left) {
      take_tasks(*agent, old_tasks_);
      if (!is_lost(id)) {  // of those their tasks tell
        add(OperatorEvent::AGENT_REMOVED)
            .mutable_agent_removed()
            ->mutable_agent_id()
            ->set_value(id.value);
      }
    }
  }

  static void take_tasks(const core::AgentView& agent, Tasks& tasks) {
    for (const core::TaskView& task : agent.tasks) {
      tasks[{task.framework, task.id}] = &task;
    }
  }

  void compare_tasks() {
    for (const auto& [name, task] : now_tasks_) {
      const auto old = old_tasks_.find(name);
      if (old != old_tasks_.end()) {
        tell_news(*old->second, *task);
        continue;
      }
      // Each begins as launched, however far it has come between two pictures.
      core::TaskView first = *task;
      first.state = core::TaskState::staging;
      first.statuses.clear();
      fill(first, *add(OperatorEvent::TASK_ADDED).mutable_task_added()->mutable_task());
      tell_news(first, *task);
    }
    // Those that have left their agent, with what became of them.
    const auto consider = [this](const core::TaskView& task) {
      const TaskName name{task.framework, task.id};
      if (const auto old = old_tasks_.find(name);
          old != old_tasks_.end() && !now_tasks_.contains(name)) {
        tell_news(*old->second, task);
      }
    };
    for (const auto& [old, framework] : changed_frameworks_) {
      std::for_each(framework->completed_tasks.begin(), framework->completed_tasks.end(), consider);
      std::for_each(framework->unreachable_tasks.begin(), framework->unreachable_tasks.end(),
                    consider);
    }
  }

  // Every status that was not there before.
  void tell_news(const core::TaskView& old, const core::TaskView& task) {
    bool told_last = false;
    for (const core::TaskStatus& status : task.statuses) {
      if (std::find(old.statuses.begin(), old.statuses.end(), status) != old.statuses.end()) {
        continue;
      }
      told_last = status.state == task.state;
      auto& update = *add(OperatorEvent::TASK_UPDATED).mutable_task_updated();
      update.mutable_framework_id()->set_value(task.framework.value);
      fill(status, *update.mutable_status());
      update.set_state(translate::message_of(task.state));
    }
    if (!told_last && old.state != task.state) {
      auto& update = *add(OperatorEvent::TASK_UPDATED).mutable_task_updated();
      update.mutable_framework_id()->set_value(task.framework.value);
      update.mutable_status()->mutable_task_id()->set_value(task.id.value);
      update.mutable_status()->mutable_agent_id()->set_value(task.agent.value);
      update.mutable_status()->set_state(translate::message_of(task.state));
      update.set_state(translate::message_of(task.state));
    }
  }

  const core::View& before_;
  const core::View& now_;
  std::vector<OperatorEvent> events_;
  std::map<core::FrameworkId, const core::FrameworkView*> gone_;
  std::vector<std::pair<const core::FrameworkView*, const core::FrameworkView*>>
      changed_frameworks_;
  Tasks old_tasks_;  // of agents that are others now
  Tasks now_tasks_;
};

}  // namespace

std::vector<OperatorEvent> events_between(const core::View& before, const core::View& now) {
  return Differences(before, now).find();
}

}  // namespace synod::master
