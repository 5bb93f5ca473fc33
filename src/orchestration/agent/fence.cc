#include "orchestration/agent/fence.h"

#include "orchestration/mesos/v1/agent.pb.h"

namespace synod::agent {

namespace {

namespace v1 = ::mesos::v1;
using access::Action;

std::optional<std::string> why_closed(const access::Pass& pass, Action action,
                                      const std::string& user) {
  if (pass.passes(action, user)) {
    return std::nullopt;
  }
  return "--acls of this agent: principal '" + std::string(pass.principal()) + "' may not " +
         std::string(to_string(action)) + (user.empty() ? "" : " of user '" + user + "'");
}

// "": it names none.
std::string user_named_by(const core::TaskSpec& task) {
  v1::TaskInfo info;
  info.ParsePartialFromString(task.info);
  return info.command().user().empty() ? info.executor().command().user() : info.command().user();
}

// What a call about one container is to Mesos' rules.
struct AtContainer {
  const v1::ContainerID* id = nullptr;
  Action beside;  // by the user of the task's container
  // If the id has no parent, and Mesos takes it for a standalone container then.
  std::optional<Action> alone = std::nullopt;
  // Of a launch: by the user that its command names.
  std::optional<Action> as_user = std::nullopt;
  std::string user = {};
};

std::optional<AtContainer> at_container(const v1::agent::Call& call) {
  using Asked = v1::agent::Call;
  const auto launches = [](const auto& body) {
    return AtContainer{&body.container_id(),
                       Action::launch_nested_containers_under_parent_with_user,
                       Action::launch_standalone_containers,
                       Action::launch_nested_containers_as_user, body.command().user()};
  };
  const auto waits = [](const auto& body) {
    return AtContainer{&body.container_id(), Action::wait_nested_containers,
                       Action::wait_standalone_containers};
  };
  const auto kills = [](const auto& body) {
    return AtContainer{&body.container_id(), Action::kill_nested_containers,
                       Action::kill_standalone_containers};
  };
  const auto removes = [](const auto& body) {
    return AtContainer{&body.container_id(), Action::remove_nested_containers,
                       Action::remove_standalone_containers};
  };
  const auto& session = call.launch_nested_container_session();
  switch (call.type()) {
    case Asked::LAUNCH_CONTAINER: return launches(call.launch_container());
    case Asked::LAUNCH_NESTED_CONTAINER: return launches(call.launch_nested_container());
    case Asked::WAIT_CONTAINER: return waits(call.wait_container());
    case Asked::WAIT_NESTED_CONTAINER: return waits(call.wait_nested_container());
    case Asked::KILL_CONTAINER: return kills(call.kill_container());
    case Asked::KILL_NESTED_CONTAINER: return kills(call.kill_nested_container());
    case Asked::REMOVE_CONTAINER: return removes(call.remove_container());
    case Asked::REMOVE_NESTED_CONTAINER: return removes(call.remove_nested_container());
    case Asked::ATTACH_CONTAINER_OUTPUT:
      return AtContainer{&call.attach_container_output().container_id(),
                         Action::attach_containers_output};
    case Asked::LAUNCH_NESTED_CONTAINER_SESSION:
      return AtContainer{
          &session.container_id(), Action::launch_nested_container_sessions_under_parent_with_user,
          std::nullopt, Action::launch_nested_container_sessions_as_user, session.command().user()};
    default: return std::nullopt;
  }
}

// Those that run, then those that have ended.
template <typename Visit>
void each_remembered(const core::Core& core, const History& history, const Visit& visit) {
  for (const auto& [key, executor] : core.executors()) {
    if (const History::PastExecutor* running = history.running(executor.container)) {
      visit(*running);
    }
  }
  for (const auto& [id, past] : history.frameworks()) {
    for (const History::PastExecutor& executor : past.executors) {
      visit(executor);
    }
  }
}

}  // namespace

std::optional<std::string> OpenSandboxes::why_not(const std::string& framework,
                                                  const std::string& executor) const {
  const auto runs = of_executors_.find({framework, executor});
  if (runs == of_executors_.end()) {
    const auto known = of_frameworks_.find(framework);
    return why_closed(pass_, Action::access_sandboxes,
                      known == of_frameworks_.end() ? "" : known->second);
  }
  for (const std::string& user : runs->second) {
    if (auto why = why_closed(pass_, Action::access_sandboxes, user)) {
      return why;
    }
  }
  return std::nullopt;
}

std::string Fence::user_of_framework(const std::string& id) const {
  v1::FrameworkInfo info;
  if (const auto now = core_.frameworks().find(id); now != core_.frameworks().end()) {
    info.ParsePartialFromString(now->second.info);
  } else if (const auto past = history_.frameworks().find(id);
             past != history_.frameworks().end()) {
    info.ParsePartialFromString(past->second.framework.info);
  }
  return info.user();
}

// The command executor has the user of its task.
std::string Fence::user_of(const History::PastExecutor& executor) const {
  const core::ExecutorSpec& spec = executor.spec;
  const bool is_command = spec.kind == core::ExecutorKind::command && !spec.group;
  v1::ExecutorInfo info;
  info.ParsePartialFromString(spec.info);
  const std::string named = is_command && !executor.tasks.empty()
                                ? user_named_by(executor.tasks.front().spec)
                                : info.command().user();
  return named.empty() ? user_of_framework(spec.key.framework) : named;
}

std::string Fence::user_of_container(const std::string& container) const {
  std::string user;
  each_remembered(core_, history_, [&](const History::PastExecutor& executor) {
    if (to_string(executor.container) == container) {
      user = user_of(executor);
    }
  });
  return user;
}

bool Fence::shows_role(std::string_view role) const {
  return pass_.passes(Action::view_roles, role);
}

bool Fence::shows_framework(const std::string& id) const {
  return pass_.passes_all(Action::view_frameworks) ||
         pass_.passes(Action::view_frameworks, user_of_framework(id));
}

bool Fence::shows(const History::PastExecutor& executor) const {
  return shows_framework(executor.spec.key.framework) &&
         (pass_.passes_all(Action::view_executors) ||
          pass_.passes(Action::view_executors, user_of(executor)));
}

bool Fence::shows(const core::Executor& executor) const {
  if (!pass_.is_fenced()) {
    return true;
  }
  const History::PastExecutor* running = history_.running(executor.container);
  return running != nullptr && shows(*running);
}

bool Fence::shows(const core::Task& task) const {
  const core::Executor* executor = task.container ? core_.find(*task.container) : nullptr;
  return (executor == nullptr ? shows_framework(task.spec.key.framework) : shows(*executor)) &&
         shows(task.spec);
}

bool Fence::shows(const core::TaskSpec& task) const {
  if (pass_.passes_all(Action::view_tasks)) {
    return true;
  }
  const std::string named = user_named_by(task);
  return pass_.passes(Action::view_tasks,
                      named.empty() ? user_of_framework(task.key.framework) : named);
}

bool Fence::shows_container(const core::Executor& executor) const {
  if (pass_.passes_all(Action::view_containers)) {
    return true;
  }
  const History::PastExecutor* running = history_.running(executor.container);
  return running != nullptr && pass_.passes(Action::view_containers, user_of(*running));
}

std::optional<std::string> Fence::why_not(Action action, const std::string& container) const {
  return pass_.passes_all(action) ? std::nullopt
                                  : why_closed(pass_, action, user_of_container(container));
}

std::optional<std::string> Fence::why_not(const v1::agent::Call& call) const {
  if (call.type() == v1::agent::Call::GET_FLAGS) {
    return why_closed(pass_, Action::view_flags, "");
  }
  if (call.type() == v1::agent::Call::PRUNE_IMAGES) {
    return why_closed(pass_, Action::prune_images, "");
  }
  const auto at = at_container(call);
  if (!at) {
    return std::nullopt;
  }
  const v1::ContainerID& id = *at->id;
  if (!id.has_parent() && at->alone) {
    return why_closed(pass_, *at->alone, "");
  }
  const auto why = why_not(at->beside, id.has_parent() ? id.parent().value() : id.value());
  return why || !at->as_user ? why : why_closed(pass_, *at->as_user, at->user);
}

OpenSandboxes Fence::sandboxes(const std::string& prefix) const {
  OpenSandboxes open;
  open.pass_ = pass_;
  if (pass_.passes_all(Action::access_sandboxes)) {
    return open;
  }
  each_remembered(core_, history_, [&](const History::PastExecutor& executor) {
    const std::string& framework = executor.spec.key.framework;
    if (!open.of_frameworks_.contains(framework)) {
      open.of_frameworks_[framework] = user_of_framework(framework);
    }
    if (const std::string id = core::told_executor(executor.spec.key.executor);
        id.starts_with(prefix)) {
      open.of_executors_[{framework, id}].insert(user_of(executor));
    }
  });
  return open;
}

}  // namespace synod::agent
