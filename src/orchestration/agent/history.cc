#include "orchestration/agent/history.h"

#include <algorithm>

namespace synod::agent {

namespace {

constexpr std::size_t frameworks_max = 50;
constexpr std::size_t tasks_max = 200;

}  // namespace

void History::take(const core::Record& record) {
  if (const auto* launch = std::get_if<core::LaunchIntended>(&record)) {
    begin(*launch);
  } else if (const auto* added = std::get_if<core::TaskAdded>(&record)) {
    add(added->container, added->task);
  } else if (const auto* taken = std::get_if<core::UpdateTaken>(&record)) {
    if (PastTask* task = find(taken->task)) {
      const core::TaskState state = taken->update.state;
      task->state = state;
      std::erase_if(task->told, [state](const core::Update& one) { return one.state == state; });
      task->told.push_back(taken->update);
    }
  } else if (const auto* kept = std::get_if<core::TaskKept>(&record)) {
    if (PastTask* task = find(kept->task.key)) {
      task->state = kept->state;
      task->told = kept->told;
    }
  } else if (const auto* changed = std::get_if<core::FrameworkChanged>(&record)) {
    known_[changed->framework.id] = changed->framework;
  } else if (const auto* ended = std::get_if<core::ContainerEnded>(&record)) {
    end(ended->container);
  }
}

const History::PastExecutor* History::running(const core::ContainerId& container) const {
  const auto it = running_.find(container);
  return it == running_.end() ? nullptr : &it->second;
}

void History::begin(const core::LaunchIntended& launch) {
  known_[launch.framework.id] = launch.framework;
  PastExecutor& executor = running_[launch.container];
  executor.spec = launch.executor;
  executor.container = launch.container;
  for (const core::TaskSpec& task : launch.tasks) {
    add(launch.container, task);
  }
}

void History::add(const core::ContainerId& container, const core::TaskSpec& task) {
  const auto executor = running_.find(container);
  if (executor == running_.end()) {
    return;
  }
  std::deque<PastTask>& tasks = executor->second.tasks;
  tasks.push_back(PastTask{task, executor->second.spec.key.executor, {}, {}});
  containers_[task.key] = container;
  if (tasks.size() > tasks_max) {
    // The oldest that has ended; those that run are remembered by others.
    const auto oldest = std::find_if(tasks.begin(), tasks.end(), [](const PastTask& one) {
      return core::is_terminal(one.state);
    });
    if (oldest != tasks.end()) {
      containers_.erase(oldest->spec.key);
      tasks.erase(oldest);
    }
  }
}

History::PastTask* History::find(const core::TaskKey& key) {
  const auto container = containers_.find(key);
  if (container == containers_.end()) {
    return nullptr;
  }
  for (PastTask& task : running_.at(container->second).tasks) {
    if (task.spec.key == key) {
      return &task;
    }
  }
  return nullptr;
}

void History::end(const core::ContainerId& container) {
  const auto it = running_.find(container);
  if (it == running_.end()) {
    return;
  }
  for (const PastTask& task : it->second.tasks) {
    containers_.erase(task.spec.key);
  }
  const std::string id = it->second.spec.key.framework;
  OfFramework& framework = frameworks_[id];
  framework.framework = known_[id];
  framework.ended = ++ends_;
  framework.executors.push_back(std::move(it->second));
  running_.erase(it);
  if (framework.executors.size() > executors_max_) {
    framework.executors.pop_front();
  }
  const bool runs_on = std::any_of(running_.begin(), running_.end(), [&id](const auto& one) {
    return one.second.spec.key.framework == id;
  });
  if (!runs_on) {
    known_.erase(id);
  }
  if (frameworks_.size() > frameworks_max) {
    frameworks_.erase(std::min_element(
        frameworks_.begin(), frameworks_.end(),
        [](const auto& a, const auto& b) { return a.second.ended < b.second.ended; }));
  }
}

}  // namespace synod::agent
