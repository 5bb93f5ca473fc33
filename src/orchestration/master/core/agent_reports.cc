// What an agent says that it runs, taken into the books when it registers.
#include "orchestration/master/core/core.h"
#include "orchestration/resources/role.h"

namespace synod::master::core {

void Core::take_reports(Agent& agent, const AgentSubscribe& report) {
  for (const ReportedFramework& framework : report.frameworks) {
    if (!framework.id.empty() && !is_completed(framework.id)) {
      reported_framework(framework);
    }
  }
  for (const ReportedExecutor& executor : report.executors) {
    if (Framework* framework = find(executor.framework)) {
      take_executor(agent, *framework, executor.spec);
    }
  }
  for (const ReportedTask& task : report.tasks) {
    if (Framework* framework = find(task.framework)) {
      take_task(agent, *framework, task);
    }
  }
  agent.returns = false;
}

namespace {

// The amount to book for something found: its ranges and sets without what others hold already, so
// that no port has two holders in the book even if an agent says so.
Resources bookable(const Account& account, const Resources& reported) {
  Resources amount = reported.unallocated();
  for (const resources::Resource& held : account.allocated) {
    if (!held.is_scalar()) {
      amount.subtract(held);
    }
  }
  return amount;
}

std::string role_of(const Resources& reported, const FrameworkInfo& info) {
  for (const resources::Resource& item : reported) {
    if (!item.allocation_role.empty() && !resources::role_error(item.allocation_role)) {
      return item.allocation_role;
    }
  }
  const std::vector<std::string> roles = info.roles();
  return roles.empty() ? std::string(resources::default_role) : roles.front();
}

}  // namespace

void Core::take_executor(Agent& agent, Framework& framework, const ExecutorSpec& spec) {
  const ExecutorKey key{framework.key, spec.id};
  if (agent.executors.contains(key)) {
    return;
  }
  Executor executor{spec, role_of(spec.resources, framework.info), framework.key};
  executor.spec.framework = framework.id;
  const Resources amount = bookable(*ledger_.find(agent.key), spec.resources);
  ledger_.found(agent.key, Holder::of_executor(framework.key, spec.id), amount);
  allocate(allocator::Found{agent.key, {framework.key, executor.role, amount}});
  framework.allocated.add(amount.quantities());
  ++framework.executors[agent.key];
  agent.executors.emplace(key, std::move(executor));
  changed(framework);
}

void Core::take_task(Agent& agent, Framework& framework, const ReportedTask& report) {
  const TaskKey key{framework.key, report.id};
  const auto known = agent.tasks.find(key);
  if (known != agent.tasks.end()) {
    known->second.update_state = report.update_state;
    known->second.update_uuid = report.update_uuid;
    known->second.shown.reset();
    known->second.view.reported = report.bytes;
    known->second.view.reported_status = report.status;
    const TaskState before = known->second.view.state;
    take_state(agent, known->second, report.state);
    if (known->second.view.state != before) {
      log_update(known->second, status_of(known->second, report.state, reason::agent_reregistered),
                 report.state);
    }
    return;
  }
  if (const auto elsewhere = framework.tasks.find(report.id); elsewhere != framework.tasks.end()) {
    note(NoteLevel::warning, "agent " + agent.id.value + " reports task " + report.id.value +
                                 ", which agent " + at(elsewhere->second).id.value +
                                 " runs: killing this one");
    // Nobody could name it, or end it later.
    tell(agent, KillTask{framework.id, report.id, {}, {}});
    return;
  }
  Task task;
  task.framework = framework.key;
  task.view.id = report.id;
  task.view.name = report.name;
  task.view.framework = framework.id;
  task.view.agent = agent.id;
  task.view.executor = report.executor;
  task.view.role = role_of(report.resources, framework.info);
  task.view.state = report.state;
  task.view.resources = report.resources.unallocated();
  task.view.reported = report.bytes;
  task.view.reported_status = report.status;
  task.update_state = report.update_state;
  task.update_uuid = report.update_uuid;
  task.holds = !is_terminal(report.state);
  if (task.holds) {
    const Resources amount = bookable(*ledger_.find(agent.key), report.resources);
    ledger_.found(agent.key, Holder::of_task(framework.key, report.id), amount);
    allocate(allocator::Found{agent.key, {framework.key, task.view.role, amount}});
    charge(framework, task, report.job);
    framework.allocated.add(amount.quantities());
  }
  framework.unreachable.erase(report.id);
  framework.tasks[report.id] = agent.key;
  const Task& placed = agent.tasks.emplace(key, std::move(task)).first->second;
  log_added(placed);
  changed(framework);
  // Not only of those that this master gave up: it may be a new one, or have forgotten.
  if (agent.returns) {
    tell(framework, Update{status_of(placed, placed.update_state.value_or(report.state),
                                     reason::agent_reregistered)});
  }
}

// What the report does not list, the agent does not have (orchestration/mesos/internal.proto):
// executors are gone, tasks it is asked about. What belongs to frameworks that ended it is told to
// end.
void Core::answer_reports(Agent& agent, const AgentSubscribe& report) {
  std::set<TaskKey> tasks;
  std::set<ExecutorKey> executors;
  std::set<FrameworkId> ended;
  for (const ReportedTask& task : report.tasks) {
    const Framework* framework = find(task.framework);
    framework != nullptr ? (void)tasks.insert({framework->key, task.id})
                         : (void)ended.insert(task.framework);
  }
  for (const ReportedExecutor& executor : report.executors) {
    const Framework* framework = find(executor.framework);
    framework != nullptr ? (void)executors.insert({framework->key, executor.spec.id})
                         : (void)ended.insert(executor.framework);
  }
  for (const FrameworkId& framework : ended) {
    tell(agent, Shutdown{framework, {}, "the framework was removed"});
  }
  std::vector<ExecutorKey> gone;
  for (const auto& [key, executor] : agent.executors) {
    if (!executors.contains(key)) {
      gone.push_back(key);
    }
  }
  for (const ExecutorKey& key : gone) {
    end_executor(agent, key);
  }
  ReconcileTasks missing;
  for (const auto& [key, task] : agent.tasks) {
    if (!tasks.contains(key)) {
      missing.tasks.push_back({task.view.framework, task.view.id});
    } else if (task.kill_wanted && !is_terminal(task.view.state)) {
      tell(agent, KillTask{task.view.framework, task.view.id, task.kill_policy, {}});
    }
  }
  if (!missing.tasks.empty() && options_.planted != PlantedTaskBug::missing_tasks_listed) {
    tell(agent, std::move(missing));
  }
}

}  // namespace synod::master::core
