#include "orchestration/containerizer/checks.h"

#include "orchestration/mesos/v1.h"

namespace synod::containerizer {

namespace {

namespace v1 = ::mesos::v1;

std::optional<std::string> unsupported_check_command(const v1::TaskInfo& task,
                                                     const v1::CommandInfo& command) {
  if (command.uris_size() > 0) {
    return "URIs in the command of a check are not supported by this agent: name them in the "
           "task's own";
  }
  if (command.has_user() && command.user() != task.command().user()) {
    return "another user in the command of a check is not supported by this agent: it runs as its "
           "task does";
  }
  for (const auto& variable : command.environment().variables()) {
    if (variable.type() == v1::Environment::Variable::SECRET) {
      return "secret environment variables in a check are not supported by this agent";
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> unsupported_checks(const v1::TaskInfo& task) {
  const v1::HealthCheck& health = task.health_check();
  const v1::CheckInfo& check = task.check();
  if (health.has_command()) {
    if (auto why = unsupported_check_command(task, health.command())) {
      return why;
    }
  }
  if (check.has_command()) {
    if (auto why = unsupported_check_command(task, check.command().command())) {
      return why;
    }
  }
  return std::nullopt;
}

bool is_asked_by_network(const v1::TaskInfo& task) {
  const v1::HealthCheck& health = task.health_check();
  const v1::CheckInfo& check = task.check();
  return health.has_http() || health.has_tcp() || check.has_http() || check.has_tcp();
}

}  // namespace synod::containerizer
