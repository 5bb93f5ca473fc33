// The part of OperatorApi that tells what is: GET_ calls.
#include "coordination/election/detector.h"
#include "orchestration/agent/io/session.h"
#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/operator_parts.h"
#include "orchestration/translate/resources.h"

namespace synod::agent {

namespace {

namespace v1 = ::mesos::v1;
using OperatorResponse = v1::agent::Response;

double to_seconds(Duration duration) { return static_cast<double>(duration.nanos()) / 1e9; }

// As they count now, whatever gave them: flag, variable or default.
void add_flags(const Options& options, const std::string& hostname, OperatorResponse& response) {
  const std::pair<const char*, std::string> flags[] = {
      {"advertise_ip", options.advertise_ip},
      {"attributes", options.attributes},
      {"cgroups_hierarchy", options.cgroups.hierarchy},
      {"cgroups_root", options.cgroups.root},
      {"default_role", options.default_role},
      {"hostname", hostname},
      {"ip", options.ip},
      {"master", election::without_password(options.master)},
      {"port", std::to_string(options.port)},
      {"resources", options.resources},
      {"sandbox_directory", options.sandbox_directory},
      {"switch_user", options.switch_user ? "true" : "false"},
      {"work_dir", options.work_dir}};
  for (const auto& [name, value] : flags) {
    auto* flag = response.mutable_get_flags()->add_flags();
    flag->set_name(name);
    flag->set_value(value);
  }
}

void add_task(const core::Task& task, bool is_command, const std::string& agent_id,
              OperatorResponse::GetTasks& tasks) {
  const bool waits = !task.delivered && task.state == core::TaskState::staging;
  *(is_terminal(task.state) ? tasks.add_terminated_tasks()
    : waits                 ? tasks.add_queued_tasks()
            : tasks.add_launched_tasks()) = task_message(task, is_command, agent_id);
}

}  // namespace

void OperatorApi::add_state(const Fence& fence, const Call& call, Response& response) const {
  const core::Core& core = *node_.core_;
  const bool all = call.type() == Call::GET_STATE;
  if (all || call.type() == Call::GET_FRAMEWORKS) {
    auto* frameworks = all ? response.mutable_get_state()->mutable_get_frameworks()
                           : response.mutable_get_frameworks();
    for (const auto& [id, framework] : core.frameworks()) {
      if (!fence.shows_framework(id)) {
        continue;
      }
      auto* info = frameworks->add_frameworks()->mutable_framework_info();
      info->ParsePartialFromString(framework.info);
      info->mutable_id()->set_value(id);
    }
  }
  if (all || call.type() == Call::GET_EXECUTORS) {
    auto* executors = all ? response.mutable_get_state()->mutable_get_executors()
                          : response.mutable_get_executors();
    for (const auto& [key, executor] : core.executors()) {
      if (fence.shows(executor)) {
        executors->add_executors()->mutable_executor_info()->ParsePartialFromString(
            executor.spec.info);
      }
    }
  }
  if (all || call.type() == Call::GET_TASKS) {
    auto* tasks =
        all ? response.mutable_get_state()->mutable_get_tasks() : response.mutable_get_tasks();
    for (const auto& [key, task] : core.tasks()) {
      const auto executor = core.executors().find(core::ExecutorKey{key.framework, task.executor});
      const bool is_command = executor == core.executors().end()
                                  ? task.executor == key.task
                                  : executor->second.spec.kind == core::ExecutorKind::command &&
                                        !executor->second.spec.group;
      if (fence.shows(task)) {
        add_task(task, is_command, core.agent_id(), *tasks);
      }
    }
  }
}

void OperatorApi::add_containers(const Fence& fence, bool nested, Response& response) const {
  auto* containers = response.mutable_get_containers();
  for (const auto& [key, executor] : node_.core_->executors()) {
    if (!fence.shows_container(executor)) {
      continue;
    }
    v1::ExecutorInfo info;
    info.ParsePartialFromString(executor.spec.info);
    const std::string id = to_string(executor.container);
    auto* told = containers->add_containers();
    told->mutable_framework_id()->set_value(key.framework);
    told->mutable_executor_id()->set_value(core::told_executor(key.executor));
    told->set_executor_name(info.name());
    told->mutable_container_id()->set_value(id);
    told->mutable_container_status()->mutable_container_id()->set_value(id);
    if (executor.process) {
      told->mutable_container_status()->set_executor_pid(
          static_cast<std::uint32_t>(executor.process->pid));
    }
    if (const auto it = node_.last_.executors.find(key); it != node_.last_.executors.end()) {
      auto* statistics = told->mutable_resource_statistics();
      statistics->set_timestamp(static_cast<double>(node_.last_.executors_at.millis) / 1000.0);
      statistics->set_cpus_user_time_secs(to_seconds(it->second.cpu_user));
      statistics->set_cpus_system_time_secs(to_seconds(it->second.cpu_system));
      statistics->set_mem_rss_bytes(it->second.memory_bytes);
      statistics->set_processes(static_cast<std::uint32_t>(it->second.processes));
    }
  }
  for (const auto& [name, session] : sessions_) {
    const std::size_t dot = name.find('.');
    if (!nested || session->is_over() ||
        fence.why_not(access::Action::view_containers, name.substr(0, dot))) {
      continue;
    }
    auto* id = containers->add_containers()->mutable_container_id();
    id->set_value(name.substr(dot + 1));
    id->mutable_parent()->set_value(name.substr(0, dot));
  }
}

// False if it asks for nothing of the kind.
bool OperatorApi::read(const Fence& fence, const Call& call, Response& response) const {
  switch (call.type()) {
    case Call::GET_HEALTH:
      response.set_type(Response::GET_HEALTH);
      response.mutable_get_health()->set_healthy(true);
      return true;
    case Call::GET_FLAGS:
      response.set_type(Response::GET_FLAGS);
      add_flags(node_.options_, node_.hostname_, response);
      return true;
    case Call::GET_VERSION:
      response.set_type(Response::GET_VERSION);
      response.mutable_get_version()->mutable_version_info()->set_version(node_.options_.version);
      return true;
    case Call::GET_METRICS: {
      response.set_type(Response::GET_METRICS);
      const json::Value metrics = metrics_();
      for (const auto& [name, value] : metrics.members()) {
        auto* metric = response.mutable_get_metrics()->add_metrics();
        metric->set_name(name);
        metric->set_value(value.as_double());
      }
      return true;
    }
    case Call::GET_STATE: response.set_type(Response::GET_STATE); break;
    case Call::GET_FRAMEWORKS: response.set_type(Response::GET_FRAMEWORKS); break;
    case Call::GET_EXECUTORS: response.set_type(Response::GET_EXECUTORS); break;
    case Call::GET_TASKS: response.set_type(Response::GET_TASKS); break;
    case Call::GET_AGENT:
      response.set_type(Response::GET_AGENT);
      *response.mutable_get_agent()->mutable_agent_info() = node_.agent_info();
      return true;
    case Call::GET_CONTAINERS:
      response.set_type(Response::GET_CONTAINERS);
      add_containers(fence, call.get_containers().show_nested(), response);
      return true;
    default: return false;
  }
  add_state(fence, call, response);
  return true;
}

}  // namespace synod::agent
