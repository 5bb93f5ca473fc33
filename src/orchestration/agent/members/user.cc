#include "orchestration/agent/members/user.h"

#include "orchestration/agent/model/convert.h"
#include "orchestration/mesos/v1.h"
#include "platform/access/limits.h"

namespace synod::agent {

Result<std::string> user_of_member(const core::Core& core, const containerizer::Options& options,
                                   const std::string& framework, const mesos::MemberOrder& order) {
  const auto found = core.tasks().find({framework, order.task});
  const core::Executor* executor =
      found == core.tasks().end() || is_terminal(found->second.state)
          ? nullptr
          : core.find(found->second.container.value_or(core::ContainerId()));
  if (executor == nullptr || !core.frameworks().contains(framework)) {
    return Error{ErrorCode::not_found, "the task that holds its resources does not run"};
  }
  if (const auto walls = access::walls_from(executor->spec.walls);
      !executor->spec.walls.empty() && (!walls || walls->framework_names_user)) {
    return Error{ErrorCode::permission_denied, "only the app scheduler may start a member"};
  }
  ::mesos::v1::FrameworkInfo framework_info;
  ::mesos::v1::ExecutorInfo executor_info;
  std::vector<::mesos::v1::TaskInfo> tasks(1);
  framework_info.ParsePartialFromString(core.frameworks().at(framework).info);
  executor_info.ParsePartialFromString(executor->spec.info);
  tasks.front().ParsePartialFromString(found->second.spec.info);
  const auto plan = containerizer::plan(
      options, {sandbox_key(core.agent_id(), executor->spec, executor->container),
                containerizer::RunKind::command, framework_info, executor_info, tasks,
                executor->spec.walls});
  if (!plan) {
    return Error{ErrorCode::permission_denied, plan.error().message};
  }
  return plan->sandbox_owner;
}

}  // namespace synod::agent
