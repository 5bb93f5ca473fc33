// The agent's /state: what runs here and what has ended.
#include <algorithm>

#include "coordination/election/detector.h"
#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/node.h"
#include "orchestration/agent/views.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/translate/amounts.h"
#include "orchestration/translate/resources.h"
#include "orchestration/translate/task_state.h"

namespace synod::agent {

namespace {

namespace v1 = ::mesos::v1;
using Json = json::Value;

double seconds_since_1970(WallTime at) { return static_cast<double>(at.millis) / 1000.0; }

std::string range_text(const resources::Ranges& ranges) { return to_string(ranges); }

// Mesos' flat form: scalars as numbers, the four known ones always there, ranges as text.
Json resources_json(const resources::Resources& all) {
  const resources::Resources bag = all.nonrevocable();
  Json out = Json::object();
  for (const char* name : {"cpus", "gpus", "mem", "disk"}) {
    out.set(name, translate::milli_to_double(bag.scalar(name)));
  }
  for (const auto& resource : bag) {
    if (std::holds_alternative<resources::Ranges>(resource.value)) {
      out.set(resource.name, range_text(bag.ranges(resource.name)));
    } else if (resource.is_scalar()) {
      out.set(resource.name, translate::milli_to_double(bag.scalar(resource.name)));
    }
  }
  for (const auto& resource : all.revocable()) {
    out.set(resource.name + "_revocable", translate::milli_to_double(resource.scalar()));
  }
  return out;
}

Json resources_json(const translate::ResourceMessages& messages) {
  auto bag = translate::resources_from(messages);
  return resources_json(bag ? bag->unallocated() : resources::Resources());
}

// By role.
Json reserved_json(const Fence& fence, const resources::Resources& total) {
  std::map<std::string, resources::Resources> of;
  for (const auto& resource : total.reserved()) {
    of[std::string(resource.reserved_role())].add(resource);
  }
  Json out = Json::object();
  for (const auto& [role, bag] : of) {
    if (fence.shows_role(role)) {
      out.set(role, resources_json(bag));
    }
  }
  return out;
}

Json framework_json(const std::string& id, const core::Framework& framework) {
  v1::FrameworkInfo info;
  info.ParsePartialFromString(framework.info);
  Json one = Json::object();
  one.set("id", id);
  one.set("name", info.name());
  one.set("user", info.user());
  one.set("failover_timeout", info.failover_timeout());
  one.set("checkpoint", true);
  one.set("hostname", info.hostname());
  return one;
}

Json task_json(const core::TaskSpec& spec, core::TaskState state,
               const std::vector<core::Update>& told, const std::string& executor,
               const std::string& agent_id) {
  v1::TaskInfo info;
  info.ParsePartialFromString(spec.info);
  Json one = Json::object();
  one.set("id", spec.key.task);
  one.set("name", info.name());
  one.set("framework_id", spec.key.framework);
  one.set("executor_id", executor);
  one.set("slave_id", agent_id);
  one.set("state", core::to_string(state));
  one.set("resources", resources_json(info.resources()));
  Json statuses = Json::array();
  for (const core::Update& update : told) {
    Json status = Json::object();
    status.set("state", core::to_string(update.state));
    status.set("timestamp", seconds_since_1970(update.at));
    if (!update.message.empty()) {
      status.set("message", update.message);
    }
    statuses.push(std::move(status));
  }
  one.set("statuses", std::move(statuses));
  return one;
}

}  // namespace

Json Views::state(const Fence& fence) const {
  const core::Core& core = *node_.core_;
  Json out = Json::object();
  out.set("version", node_.options_.version);
  out.set("start_time", seconds_since_1970(node_.started_wall_));
  out.set("id", core.agent_id());
  out.set("pid", "slave(1)@" + to_string(node_.advertised_));
  out.set("hostname", node_.hostname_);
  const resources::Resources total = node_.total().value_or(node_.given_);
  out.set("resources", resources_json(total));
  out.set("unreserved_resources", resources_json(total.unreserved()));
  out.set("reserved_resources", reserved_json(fence, total));
  Json attributes = Json::object();
  for (const auto& attribute : node_.attributes_) {
    const std::string text = to_string(attribute);
    attributes.set(attribute.name, text.substr(std::min(text.find(':') + 1, text.size())));
  }
  out.set("attributes", std::move(attributes));
  if (node_.master_) {
    out.set("master_hostname", node_.master_->host);
  }
  Json flags = Json::object();
  flags.set("work_dir", node_.options_.work_dir);
  flags.set("master", election::without_password(node_.options_.master));
  if (fence.shows_flags()) {
    out.set("flags", std::move(flags));
  }
  Json frameworks = Json::array();
  for (const auto& [id, framework] : core.frameworks()) {
    if (!fence.shows_framework(id)) {
      continue;
    }
    Json one = framework_json(id, framework);
    Json executors = Json::array();
    for (const auto& [key, executor] : core.executors()) {
      if (key.framework == id && fence.shows(executor)) {
        executors.push(executor_state(fence, executor));
      }
    }
    one.set("executors", std::move(executors));
    one.set("completed_executors", ended_executors(fence, id));
    frameworks.push(std::move(one));
  }
  out.set("frameworks", std::move(frameworks));
  Json ended = Json::array();
  for (const auto& [id, past] : node_.history_.frameworks()) {
    if (!core.frameworks().contains(id) && fence.shows_framework(id)) {
      Json one = framework_json(id, past.framework);
      one.set("executors", Json::array());
      one.set("completed_executors", ended_executors(fence, id));
      ended.push(std::move(one));
    }
  }
  out.set("completed_frameworks", std::move(ended));
  return out;
}

Json Views::executor_json(const core::ExecutorSpec& spec,
                          const core::ContainerId& container) const {
  v1::ExecutorInfo info;
  info.ParsePartialFromString(spec.info);
  Json out = Json::object();
  out.set("id", core::told_executor(spec.key.executor));
  out.set("name", info.name());
  out.set("source", info.source());
  out.set("container", to_string(container));
  out.set("directory",
          containerizer::sandbox_directory(node_.options_.work_dir,
                                           sandbox_key(node_.core_->agent_id(), spec, container)));
  out.set("resources", resources_json(info.resources()));
  return out;
}

// Those of its tasks that have ended, as far as they are remembered.
Json Views::ended_tasks(const Fence& fence, const History::PastExecutor& executor) const {
  const bool is_command = executor.spec.kind == core::ExecutorKind::command && !executor.spec.group;
  Json tasks = Json::array();
  for (const History::PastTask& task : executor.tasks) {
    if (is_terminal(task.state) && fence.shows(task.spec)) {
      tasks.push(task_json(task.spec, task.state, task.told,
                           is_command ? "" : core::told_executor(task.executor),
                           node_.core_->agent_id()));
    }
  }
  return tasks;
}

Json Views::ended_executors(const Fence& fence, const std::string& framework) const {
  Json executors = Json::array();
  const auto past = node_.history_.frameworks().find(framework);
  if (past == node_.history_.frameworks().end()) {
    return executors;
  }
  for (const History::PastExecutor& executor : past->second.executors) {
    if (!fence.shows(executor)) {
      continue;
    }
    Json one = executor_json(executor.spec, executor.container);
    one.set("tasks", Json::array());
    one.set("queued_tasks", Json::array());
    one.set("completed_tasks", ended_tasks(fence, executor));
    executors.push(std::move(one));
  }
  return executors;
}

Json Views::executor_state(const Fence& fence, const core::Executor& executor) const {
  const core::Core& core = *node_.core_;
  const core::ExecutorKey& key = executor.spec.key;
  const bool is_command = executor.spec.kind == core::ExecutorKind::command && !executor.spec.group;
  Json out = executor_json(executor.spec, executor.container);
  Json tasks = Json::array();
  Json queued = Json::array();
  for (const auto& [task_key, task] : core.tasks()) {
    if (task_key.framework != key.framework || task.container != executor.container ||
        is_terminal(task.state) || !fence.shows(task.spec)) {
      continue;
    }
    const bool begun = task.delivered || task.state != core::TaskState::staging;
    (begun ? tasks : queued)
        .push(task_json(task.spec, task.state, task.told,
                        is_command ? "" : core::told_executor(key.executor), core.agent_id()));
  }
  out.set("tasks", std::move(tasks));
  out.set("queued_tasks", std::move(queued));
  const History::PastExecutor* past = node_.history_.running(executor.container);
  out.set("completed_tasks", past == nullptr ? Json::array() : ended_tasks(fence, *past));
  return out;
}

}  // namespace synod::agent
