// The log of changes for operators' event streams.
#include "orchestration/master/core/core.h"

namespace synod::master::core {

void Core::log_change(Change::Kind kind, const Framework& framework) {
  if (logs_changes_) {
    auto view = std::make_shared<View>();
    view->frameworks.push_back(outline_of(framework));
    changes_.push_back({kind, std::move(view)});
  }
}

void Core::log_change(Change::Kind kind, const Agent& agent) {
  if (logs_changes_) {
    auto view = std::make_shared<View>();
    view->agents.push_back(make_piece(agent));
    changes_.push_back({kind, std::move(view)});
  }
}

void Core::log_added(const Task& task) {
  if (logs_changes_) {
    log_task(Change::Kind::task_added, at(task.framework), task.view);
  }
}

void Core::log_update(const Task& task, const TaskStatus& status, TaskState latest) {
  if (logs_changes_) {
    TaskView updated = task.view;
    updated.state = latest;
    updated.statuses = {status};
    log_task(Change::Kind::task_updated, at(task.framework), std::move(updated));
  }
}

void Core::log_task(Change::Kind kind, const Framework& framework, TaskView task) {
  auto agent = std::make_shared<AgentView>();
  agent->id = task.agent;
  agent->tasks.push_back(std::move(task));
  auto view = std::make_shared<View>();
  view->agents.push_back(std::move(agent));
  view->frameworks.push_back(outline_of(framework));
  changes_.push_back({kind, std::move(view)});
}

}  // namespace synod::master::core
