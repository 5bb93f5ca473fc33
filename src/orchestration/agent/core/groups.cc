// Tasks of the default executor. Each has a command executor of its own here, which its framework
// never sees: it knows the one whose tasks they are, and that tasks launched together end together.
#include <algorithm>

#include "orchestration/agent/core/core.h"

namespace synod::agent::core {

// By their keys: "E/T" is the executor of task T below the executor E.
std::vector<ExecutorKey> Core::members_of(const ExecutorKey& group) const {
  std::vector<ExecutorKey> members;
  for (auto it = executors_.lower_bound({group.framework, group.executor + "/"});
       it != executors_.end() && it->first.framework == group.framework &&
       it->first.executor.starts_with(group.executor + "/");
       ++it) {
    members.push_back(it->first);
  }
  return members;
}

void Core::obey(const LaunchGroup& command) {
  const Launch& launch = command.launch;
  if (is_repeated(launch) || is_refused(launch)) {
    return;
  }
  if (launch.executor.kind == ExecutorKind::custom) {
    return launch_together(launch);
  }
  const std::vector<ExecutorKey> others = members_of(launch.executor.key);
  Group group;
  group.executor = launch.executor.key.executor;
  group.container =
      others.empty() ? fresh_uuid() : executors_.at(others.front()).spec.group->container;
  group.launch = fresh_uuid();
  for (const TaskSpec& task : launch.tasks) {
    ExecutorSpec spec = launch.executor;
    spec.kind = ExecutorKind::command;
    spec.key.executor += "/" + task.key.task;
    spec.group = group;
    const ContainerId container = fresh_uuid();
    after(persist(LaunchIntended{container, launch.framework, std::move(spec), {task}}),
          SpawnNow{container});
  }
}

void Core::launch_together(const Launch& launch) {
  obey(launch);
  const Uuid group = fresh_uuid();
  for (const TaskSpec& spec : launch.tasks) {
    Task* task = find_task(spec.key);
    if (task != nullptr && !is_terminal(task->state)) {
      task->together = group;
    }
  }
}

std::vector<TaskKey> Core::launched_with(const Task& task) const {
  std::vector<TaskKey> all;
  for (const TaskKey& key : find(*task.container)->tasks) {
    if (key == task.spec.key || (task.together && tasks_.at(key).together == task.together)) {
      all.push_back(key);
    }
  }
  return all;
}

// Once all of them are in the journal.
void Core::deliver_group(const Executor& executor, const Task& task) {
  const std::vector<TaskKey> keys = launched_with(task);
  const bool is_written = std::all_of(keys.begin(), keys.end(), [this](const TaskKey& key) {
    return tasks_.at(key).added <= durable_seq_;
  });
  if (!is_written) {
    return;
  }
  LaunchTogether group;
  for (const TaskKey& key : keys) {
    Task& one = tasks_.at(key);
    one.delivered = true;
    group.tasks.push_back(one.spec);
  }
  emit(ToExecutor{executor.spec.key, std::move(group)});
}

// One of them has ended in another way than it should: the others go with it, once this step is
// done with what it does.
void Core::doom_others(const Executor& executor, TaskState state) {
  if (executor.spec.group && state != TaskState::finished) {
    doomed_.insert(executor.spec.group->launch);
  }
}

void Core::end_doomed() {
  while (!doomed_.empty()) {
    const Uuid launch = doomed_.extract(doomed_.begin()).value();
    std::vector<TaskKey> tasks;
    for (const auto& [key, executor] : executors_) {
      if (executor.spec.group && executor.spec.group->launch == launch) {
        tasks.append_range(executor.tasks);
      }
    }
    for (const TaskKey& key : tasks) {
      const Task* task = find_task(key);
      if (task != nullptr && !is_terminal(task->state) && !task->kill) {
        obey(Kill{key, std::nullopt, std::nullopt});  // with its own grace period
      }
    }
  }
}

}  // namespace synod::agent::core
