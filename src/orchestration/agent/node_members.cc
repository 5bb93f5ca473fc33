// The agent's side of managed ensembles: who may order a member, and as whom it runs.
#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/node.h"
#include "orchestration/containerizer/plan.h"
#include "orchestration/mesos/v1.h"
#include "platform/access/limits.h"

namespace synod::agent {

void Node::keep_members() {
  MembersOptions options{options_.work_dir + "/members", options_.program, boot_id_, {}};
  // By which `synod down` finds what is left of a local cluster.
  if (const auto cluster = options_.executor_environment.find("SYNOD_CLUSTER");
      cluster != options_.executor_environment.end()) {
    options.environment.insert(*cluster);
  }
  members_ = std::make_unique<Members>(
      LauncherPorts{ports_.lane, ports_.files_lane, ports_.disk, ports_.processes}, ports_.network,
      *removal_, std::move(options),
      MembersHandler{
          [this](const std::string& framework, const std::string& task) {
            return user_of_member(framework, task);
          },
          [this](const std::string& framework, const mesos::MemberAnswer& answer) {
            on_executor_message({framework, mesos::members_executor}, mesos::to_text(answer));
          }});
}

// A member outlives its task, so with access control no framework but the app scheduler gets one.
Result<std::string> Node::user_of_member(const std::string& framework,
                                         const std::string& task) const {
  const auto found = core_->tasks().find({framework, task});
  const core::Executor* executor =
      found == core_->tasks().end() || is_terminal(found->second.state)
          ? nullptr
          : core_->find(found->second.container.value_or(core::ContainerId()));
  if (executor == nullptr || !core_->frameworks().contains(framework)) {
    return Error{ErrorCode::not_found, "the task that holds its resources does not run"};
  }
  if (const auto walls = access::walls_from(executor->spec.walls);
      !executor->spec.walls.empty() && (!walls.ok() || walls->framework_names_user)) {
    return Error{ErrorCode::permission_denied, "only the app scheduler may start a member"};
  }
  ::mesos::v1::FrameworkInfo framework_info;
  ::mesos::v1::ExecutorInfo executor_info;
  std::vector<::mesos::v1::TaskInfo> tasks(1);
  framework_info.ParsePartialFromString(core_->frameworks().at(framework).info);
  executor_info.ParsePartialFromString(executor->spec.info);
  tasks.front().ParsePartialFromString(found->second.spec.info);
  const auto plan = containerizer::plan(
      launcher_->options(), {sandbox_key(core_->agent_id(), executor->spec, executor->container),
                             containerizer::RunKind::command, framework_info, executor_info, tasks,
                             executor->spec.walls});
  if (!plan.ok()) {
    return Error{ErrorCode::permission_denied, plan.error().message};
  }
  return plan->sandbox_owner;
}

}  // namespace synod::agent
