#include "orchestration/agent/runner/task_networks.h"

#include "orchestration/mesos/v1.h"
#include "orchestration/translate/resources.h"
#include "platform/access/limits.h"
#include "platform/json/value.h"
#include "platform/ports/sockets/interface_name.h"

namespace synod::agent {
namespace {

std::string network_entry(const core::Executor& executor,
                          const std::vector<const core::Task*>& tasks) {
  resources::Ranges ports;
  bool has_container = false;
  const auto add = [&](auto message, const Bytes& bytes) {
    message.ParsePartialFromString(bytes);
    has_container = has_container || message.has_container();
    if (const auto held = translate::resources_from(message.resources())) {
      ports.add(held->ranges("ports"));
    }
  };
  add(::mesos::v1::ExecutorInfo(), executor.spec.info);
  json::Value ids = json::Value::array();
  for (const core::Task* task : tasks) {
    add(::mesos::v1::TaskInfo(), task->spec.info);
    ids.push(task->spec.key.task);
  }
  json::Value ranges = json::Value::array();
  for (const resources::Range& range : ports.intervals()) {
    ranges.push(json::Value::array().push(range.begin).push(range.end));
  }
  json::Value interfaces = json::Value::array();
  if (has_container) {
    interfaces.push(ports::interface_of(to_string(executor.container)));
  }
  if (has_container && executor.spec.group) {
    interfaces.push(ports::interface_of(to_string(executor.spec.group->container)));
  }
  const access::Walls walls = access::walls_from(executor.spec.walls).value_or({"/"});
  return json::to_string(json::Value::object({{"path", walls.place},
                                              {"user", walls.user},
                                              {"tasks", std::move(ids)},
                                              {"ports", std::move(ranges)},
                                              {"interfaces", std::move(interfaces)}}));
}

}  // namespace

std::optional<std::string> TaskNetworks::update(const core::Core& core) {
  std::map<core::ContainerId, std::vector<const core::Task*>> tasks;
  for (const auto& [key, task] : core.tasks()) {
    if (task.container && !is_terminal(task.state)) {
      tasks[*task.container].push_back(&task);
    }
  }
  auto before = std::exchange(entries_, {});
  std::string text;
  for (const auto& [key, executor] : core.executors()) {
    std::vector<std::string> ids;
    for (const core::Task* task : tasks[executor.container]) {
      ids.push_back(task->spec.key.task);
    }
    Entry& entry = entries_[executor.container] = std::move(before[executor.container]);
    // What is left of a task that has ended stays guarded until its container is gone.
    if (entry.text.empty() || (!ids.empty() && ids != entry.tasks)) {
      entry = {std::move(ids), network_entry(executor, tasks[executor.container])};
    }
    text += (text.empty() ? "" : ",\n") + entry.text;
  }
  text = "[" + text + "]\n";
  return std::exchange(text_, text) != text ? std::optional(text) : std::nullopt;
}

}  // namespace synod::agent
