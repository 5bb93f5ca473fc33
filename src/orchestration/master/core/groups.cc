// LAUNCH_GROUP: tasks that are launched together or not at all, by the default executor or one of
// the framework's own.
#include <algorithm>

#include "orchestration/master/core/core.h"
#include "orchestration/master/core/validate.h"

namespace synod::master::core {

void Core::launch_group(Framework& framework, Agent& agent, const Accept& event,
                        const Operation& operation, OfferKey pool) {
  const Resources remaining = *ledger_.holding(agent.key, Holder::of_offer(framework.key, pool));
  const std::string role = offers_.at(pool).role;
  const ExecutorSpec& executor = *operation.tasks.front().executor;
  const auto known = agent.executors.find({framework.key, executor.id});
  const ExecutorSpec* running = known == agent.executors.end() ? nullptr : &known->second.spec;
  std::vector<TaskContext> contexts;
  for (const TaskSpec& task : operation.tasks) {
    const bool in_use =
        framework.tasks.contains(task.id) || framework.unreachable.contains(task.id);
    contexts.push_back({task, framework.id, agent.id, role, remaining, in_use, running});
  }
  if (const Violation broken = validate_group(contexts)) {
    return refuse_tasks(framework, agent.id, operation, reason::task_group_invalid, *broken);
  }
  const auto forbidden =
      std::find_if(operation.tasks.begin(), operation.tasks.end(),
                   [](const TaskSpec& task) { return !task.unauthorized.empty(); });
  if (forbidden != operation.tasks.end()) {
    return refuse_tasks(framework, agent.id, operation, reason::task_unauthorized,
                        forbidden->unauthorized);
  }
  LaunchGroup order{framework.id, framework.info, role, executor, {}};
  order.executor.framework = framework.id;
  order.executor.resources = executor.resources.unallocated();
  if (running == nullptr) {
    book_executor(framework, agent, order.executor, pool);
  }
  for (const TaskSpec& task : operation.tasks) {
    order.tasks.push_back(task);
    order.tasks.back().resources = task.resources.unallocated();
    book_task(framework, agent, event, order.tasks.back(), pool);
  }
  tell(agent, std::move(order));
}

void Core::refuse_tasks(const Framework& framework, const AgentId& agent,
                        const Operation& operation, std::int32_t why, const std::string& message) {
  for (const TaskSpec& task : operation.tasks) {
    TaskStatus status = status_of(TaskState::error, task.id, why);
    status.agent = agent;
    status.message = message;
    counters_.count_end(status);
    tell(framework, Update{std::move(status)});
  }
}

}  // namespace synod::master::core
