#include "orchestration/translate/task.h"

#include <cmath>
#include <set>

#include "orchestration/mesos/v1.h"
#include "orchestration/resources/resources.h"
#include "orchestration/translate/amounts.h"
#include "orchestration/translate/ids.h"
#include "orchestration/translate/resources.h"

namespace synod::translate {

namespace {

using Problem = std::optional<std::string>;

Problem environment_error(const mesos::v1::Environment& environment) {
  using Variable = mesos::v1::Environment::Variable;
  for (const auto& variable : environment.variables()) {
    const std::string name = "environment variable '" + variable.name() + "'";
    if (variable.name().empty() || variable.name().contains('\0') ||
        variable.name().contains('=')) {
      return name + " has no usable name";
    }
    switch (variable.type()) {
      case Variable::SECRET:
        if (!variable.has_secret() || variable.has_value()) {
          return name + " of type SECRET must have a secret and no value";
        }
        break;
      case Variable::VALUE:
        if (!variable.has_value() || variable.has_secret()) {
          return name + " of type VALUE must have a value and no secret";
        }
        if (variable.value().contains('\0')) {
          return name + " has a NUL in its value";
        }
        break;
      case Variable::UNKNOWN: return name + " is of unknown type";
    }
  }
  return std::nullopt;
}

Problem seconds_error(const char* what, double seconds) {
  if (!duration_from_seconds(seconds)) {
    return std::string(what) + " must be a non-negative number of seconds";
  }
  return std::nullopt;
}

Problem check_command_error(const mesos::v1::CommandInfo& command) {
  if (command.value().empty()) {
    return command.shell() ? "the command of a check needs a shell command as 'value'"
                           : "the command of a check needs the path of a program as 'value'";
  }
  return command_error(command);
}

Problem port_error(std::uint32_t port) {
  return port >= 1 && port <= 65535
             ? std::nullopt
             : Problem("a check's port must be from 1 to 65535, not " + std::to_string(port));
}

template <typename T>
Problem http_error(const T& http, const std::string& scheme) {
  if (auto error = port_error(http.port())) {
    return error;
  }
  if (!http.path().empty() && http.path()[0] != '/') {
    return "the path of an HTTP check must start with '/'";
  }
  if (!scheme.empty() && scheme != "http" && scheme != "https") {
    return "unsupported scheme '" + scheme + "' of an HTTP check";
  }
  return std::nullopt;
}

Problem health_check_error(const mesos::v1::HealthCheck& check) {
  using Check = mesos::v1::HealthCheck;
  switch (check.type()) {
    case Check::COMMAND:
      if (!check.has_command()) {
        return "a COMMAND health check needs 'command'";
      }
      if (auto error = check_command_error(check.command())) {
        return "health check: " + *error;
      }
      break;
    case Check::HTTP:
      if (!check.has_http()) {
        return "an HTTP health check needs 'http'";
      }
      if (auto error = http_error(check.http(), check.http().scheme())) {
        return error;
      }
      break;
    case Check::TCP:
      if (!check.has_tcp()) {
        return "a TCP health check needs 'tcp'";
      }
      if (auto error = port_error(check.tcp().port())) {
        return error;
      }
      break;
    case Check::UNKNOWN:
      // Mesos infers the type from the member that is set.
      if (!check.has_command() && !check.has_http()) {
        return "a health check needs a type";
      }
      break;
  }
  for (const auto& [what, seconds] :
       {std::pair{"health check: delay_seconds", check.delay_seconds()},
        std::pair{"health check: interval_seconds", check.interval_seconds()},
        std::pair{"health check: timeout_seconds", check.timeout_seconds()},
        std::pair{"health check: grace_period_seconds", check.grace_period_seconds()}}) {
    if (auto error = seconds_error(what, seconds)) {
      return error;
    }
  }
  return std::nullopt;
}

Problem check_error(const mesos::v1::CheckInfo& check) {
  using Check = mesos::v1::CheckInfo;
  switch (check.type()) {
    case Check::COMMAND:
      if (!check.has_command()) {
        return "a COMMAND check needs 'command'";
      }
      if (auto error = check_command_error(check.command().command())) {
        return "check: " + *error;
      }
      break;
    case Check::HTTP:
      if (!check.has_http()) {
        return "an HTTP check needs 'http'";
      }
      if (auto error = http_error(check.http(), "")) {
        return error;
      }
      break;
    case Check::TCP:
      if (!check.has_tcp()) {
        return "a TCP check needs 'tcp'";
      }
      if (auto error = port_error(check.tcp().port())) {
        return error;
      }
      break;
    case Check::UNKNOWN: return "a check needs a type";
  }
  for (const auto& [what, seconds] :
       {std::pair{"check: delay_seconds", check.delay_seconds()},
        std::pair{"check: interval_seconds", check.interval_seconds()},
        std::pair{"check: timeout_seconds", check.timeout_seconds()}}) {
    if (auto error = seconds_error(what, seconds)) {
      return error;
    }
  }
  return std::nullopt;
}

Problem volume_error(const mesos::v1::Volume& volume) {
  const int sources = (volume.has_host_path() ? 1 : 0) + (volume.has_image() ? 1 : 0) +
                      (volume.has_source() ? 1 : 0);
  if (sources > 1) {
    return "only one of 'host_path', 'image' and 'source' may be set for a volume";
  }
  return std::nullopt;
}

// Resources of a task or an executor.
Problem resources_error(const ResourceMessages& messages) {
  const auto parsed = resources_from(messages);
  if (!parsed) {
    return parsed.error().message;
  }
  std::set<std::string> roles;
  std::set<std::string> volumes;
  std::set<std::string> revocable;
  std::set<std::string> firm;
  for (const auto& item : *parsed) {
    roles.insert(item.allocation_role);
    (item.revocable ? revocable : firm).insert(item.name);
    if (item.is_persistent_volume() && !item.shared &&
        !volumes.insert(std::string(item.reserved_role()) + '/' + item.disk->persistence->id)
             .second) {
      return "persistence id '" + item.disk->persistence->id + "' is not unique";
    }
    if (item.name == "gpus" && item.scalar() % 1000 != 0) {
      return "gpus must be a whole number";
    }
  }
  if (roles.size() > 1) {
    return "the resources are allocated to more than one role";
  }
  for (const std::string& name : revocable) {
    if (firm.contains(name)) {
      return "revocable and non-revocable '" + name + "' at once";
    }
  }
  return std::nullopt;
}

Problem limits_error(const mesos::v1::TaskInfo& task) {
  for (const auto& limit : task.limits()) {
    if (limit.first != "cpus" && limit.first != "mem") {
      return "only cpus and mem may be limited, not '" + limit.first + "'";
    }
    const double value = limit.second.value();
    double requested = 0;
    for (const auto& resource : task.resources()) {
      if (resource.name() == limit.first) {
        requested += resource.scalar().value();
      }
    }
    if (requested <= 0) {
      return "a limit on '" + limit.first + "' needs a request of it";
    }
    if (std::isnan(value) || value < requested) {
      return "the limit on '" + limit.first + "' is below its request";
    }
  }
  return std::nullopt;
}

Problem durations_error(const mesos::v1::TaskInfo& task) {
  if (task.kill_policy().grace_period().nanoseconds() < 0) {
    return "the kill policy's grace period is negative";
  }
  if (task.has_max_completion_time() && task.max_completion_time().nanoseconds() < 0) {
    return "max_completion_time is negative";
  }
  return std::nullopt;
}

// What the task runs, and by whom.
Problem kind_error(const mesos::v1::TaskInfo& task) {
  if (task.has_executor() == task.has_command()) {
    return "a task needs exactly one of 'executor' and 'command'";
  }
  return task.has_executor() ? executor_error(task.executor()) : command_error(task.command());
}

}  // namespace

std::optional<std::string> command_error(const mesos::v1::CommandInfo& command) {
  if (command.shell() && !command.has_value()) {
    return "a shell command needs a value";
  }
  if (command.value().contains('\0')) {
    return "a command with a NUL in it";
  }
  for (const std::string& argument : command.arguments()) {
    if (argument.contains('\0')) {
      return "an argument with a NUL in it";
    }
  }
  for (const auto& uri : command.uris()) {
    if (uri.value().empty()) {
      return "a URI without a value";
    }
    if (uri.output_file().contains("..") ||
        (!uri.output_file().empty() && uri.output_file()[0] == '/')) {
      return "the output file of a URI must lie in the sandbox";
    }
  }
  return environment_error(command.environment());
}

std::optional<std::string> container_error(const mesos::v1::ContainerInfo& container) {
  if (container.type() == mesos::v1::ContainerInfo::DOCKER) {
    if (!container.has_docker()) {
      return "a DOCKER container needs 'docker'";
    }
    for (const auto& parameter : container.docker().parameters()) {
      if (parameter.key() == "name") {
        return "the docker parameter 'name' is reserved";
      }
    }
  }
  for (const auto& volume : container.volumes()) {
    if (auto error = volume_error(volume)) {
      return error;
    }
  }
  return std::nullopt;
}

std::optional<std::string> executor_error(const mesos::v1::ExecutorInfo& executor) {
  if (auto error = id_error(executor.executor_id().value())) {
    return "executor: " + *error;
  }
  switch (executor.type()) {
    case mesos::v1::ExecutorInfo::DEFAULT:
      if (executor.has_command()) {
        return "an executor of type DEFAULT must not have a command";
      }
      break;
    case mesos::v1::ExecutorInfo::CUSTOM:
    case mesos::v1::ExecutorInfo::UNKNOWN:
      if (!executor.has_command()) {
        return "an executor needs a command";
      }
      if (auto error = command_error(executor.command())) {
        return "executor: " + *error;
      }
      break;
  }
  if (executor.shutdown_grace_period().nanoseconds() < 0) {
    return "the executor's shutdown grace period is negative";
  }
  if (executor.has_container()) {
    if (auto error = container_error(executor.container())) {
      return "executor: " + *error;
    }
  }
  if (auto error = resources_error(executor.resources())) {
    return "executor: " + *error;
  }
  return std::nullopt;
}

std::optional<std::string> task_error(const mesos::v1::TaskInfo& task) {
  if (auto error = id_error(task.task_id().value())) {
    return "task: " + *error;
  }
  if (auto error = kind_error(task)) {
    return error;
  }
  if (auto error = resources_error(task.resources())) {
    return error;
  }
  if (auto error = limits_error(task)) {
    return error;
  }
  if (auto error = durations_error(task)) {
    return error;
  }
  if (task.has_health_check()) {
    if (auto error = health_check_error(task.health_check())) {
      return error;
    }
  }
  if (task.has_check()) {
    if (auto error = check_error(task.check())) {
      return error;
    }
  }
  return task.has_container() ? container_error(task.container()) : std::nullopt;
}

std::optional<std::string> group_task_error(const mesos::v1::TaskInfo& task,
                                            const mesos::v1::ExecutorInfo& executor) {
  using mesos::v1::ContainerInfo;
  if (auto error = executor_error(executor)) {
    return error;
  }
  if (task.has_executor() &&
      task.executor().executor_id().value() != executor.executor_id().value()) {
    return "it names another executor than its group";
  }
  if ((task.has_container() && task.container().type() == ContainerInfo::DOCKER) ||
      (executor.has_container() && executor.container().type() == ContainerInfo::DOCKER)) {
    return "containers of a group are of type MESOS, not DOCKER";
  }
  const auto& linux_info = task.container().linux_info();
  const bool shares = !linux_info.has_share_cgroups() || linux_info.share_cgroups();
  if (task.limits_size() > 0 && shares) {
    return "'limits' of a task of a group need linux_info.share_cgroups: false";
  }
  const bool by_network = task.health_check().has_http() || task.health_check().has_tcp();
  if (by_network && task.container().network_infos_size() > 0) {
    return "HTTP and TCP health checks of a task with a network of its own in a group are not "
           "supported";
  }
  return std::nullopt;
}

}  // namespace synod::translate
