// The part of OperatorApi that holds calls to the one task for which a master has judged them.
#include "orchestration/agent/io/files.h"
#include "orchestration/agent/operator_parts.h"
#include "orchestration/containerizer/paths.h"

namespace synod::agent {

namespace {

using OperatorCall = ::mesos::v1::agent::Call;

// The task's own container, if the call names one.
std::string container_of(const OperatorCall& call) {
  const auto root = [](const ::mesos::v1::ContainerID& id) {
    return id.has_parent() ? id.parent().value() : id.value();
  };
  switch (call.type()) {
    case OperatorCall::LAUNCH_NESTED_CONTAINER_SESSION:
      return root(call.launch_nested_container_session().container_id());
    case OperatorCall::ATTACH_CONTAINER_OUTPUT:
      return root(call.attach_container_output().container_id());
    case OperatorCall::WAIT_NESTED_CONTAINER:
      return root(call.wait_nested_container().container_id());
    case OperatorCall::WAIT_CONTAINER: return root(call.wait_container().container_id());
    case OperatorCall::KILL_NESTED_CONTAINER:
      return root(call.kill_nested_container().container_id());
    case OperatorCall::KILL_CONTAINER: return root(call.kill_container().container_id());
    case OperatorCall::REMOVE_NESTED_CONTAINER:
      return root(call.remove_nested_container().container_id());
    case OperatorCall::REMOVE_CONTAINER: return root(call.remove_container().container_id());
    default: return "";
  }
}

}  // namespace

std::optional<access::AtTask> OperatorApi::held_to(const http::Request& request) const {
  const std::string* told = request.headers.find(access::at_task_header);
  if (told == nullptr || !is_from_master(request)) {
    return std::nullopt;
  }
  return access::at_task_of(*told).value_or(access::AtTask());  // which no container is at
}

bool OperatorApi::is_at(const access::AtTask& at, const std::string& container) const {
  const core::Executor* executor = executor_of(container);
  return executor != nullptr && executor->spec.key.framework == at.framework &&
         core::told_executor(executor->spec.key.executor) == at.executor;
}

bool OperatorApi::is_file_at(const access::AtTask& at, const std::string& path) const {
  const std::string& agent_id = node_.core_->agent_id();
  const auto place = split_path(node_.options_.work_dir, agent_id, path);
  return place && !at.executor.empty() &&
         place->sandbox.starts_with(containerizer::sandbox_directory(
             node_.options_.work_dir, {agent_id, at.framework, at.executor, ""}));
}

std::optional<std::pair<int, std::string>> OperatorApi::why_beyond(const access::AtTask& at,
                                                                   const Call& call) const {
  const std::string& name = Call::Type_Name(call.type());
  const access::Right needed =
      access::right_at_task(name, call.attach_container_output().container_id().has_parent());
  if (needed == access::Right::own || needed > at.right) {
    return std::pair(403, name + " is denied: this call is for one task, and to " +
                              std::string(to_string(at.right)) + " it");
  }
  if (call.type() == Call::LIST_FILES || call.type() == Call::READ_FILE) {
    const std::string& path =
        call.type() == Call::LIST_FILES ? call.list_files().path() : call.read_file().path();
    return is_file_at(at, path) ? std::nullopt
                                : std::optional(std::pair(404, "No file of this task: " + path));
  }
  const std::string container = container_of(call);
  return is_at(at, container)
             ? std::nullopt
             : std::optional(std::pair(404, "No container " + container + " beside this task"));
}

}  // namespace synod::agent
