#include "orchestration/executor/command_spec.h"

#include "orchestration/executor/node.h"
#include "orchestration/mesos/v1.h"

namespace synod::executor {

namespace {

// As orchestration/containerizer/secrets.h has it.
constexpr std::string_view secret_prefix = "SYNOD_SECRET_";

// Ours, for ourselves: no business of the command.
bool is_private(const std::string& name) {
  return name == "SYNOD_COMMAND_USER" || name == "SYNOD_EXECUTOR_ID" ||
         name == "SYNOD_ENDPOINT_FILE" || name == "LIBPROCESS_PORT" ||
         name == "MESOS_EXECUTOR_AUTHENTICATION_TOKEN" || name == "MESOS_HTTP_COMMAND_EXECUTOR" ||
         name == "MESOS_RECOVERY_TIMEOUT" || name == "MESOS_SUBSCRIPTION_BACKOFF_MAX" ||
         name == "MESOS_CHECKPOINT" || name == "MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD" ||
         name.starts_with("SYNOD_NETWORK") || name == "SYNOD_PORTS" ||
         name == "SYNOD_SHARED_PORTS" || name == "SYNOD_FILES_SCRIPT" ||
         name.starts_with(secret_prefix);
}

}  // namespace

void give_secrets(const std::map<std::string, std::string>& of_executor,
                  std::map<std::string, std::string>* environment) {
  for (const auto& [name, value] : of_executor) {
    if (name.starts_with(secret_prefix)) {
      environment->erase(name);
      (*environment)[name.substr(secret_prefix.size())] = value;
    }
  }
}

std::vector<std::string> argv_of(const ::mesos::v1::CommandInfo& command) {
  if (command.shell()) {
    return {"/bin/sh", "-c", command.value()};
  }
  // The first argument is the name under which it runs, by Mesos' custom; we run it by its path.
  std::vector<std::string> argv = {command.value()};
  for (int i = 1; i < command.arguments_size(); ++i) {
    argv.push_back(command.arguments(i));
  }
  return argv;
}

ports::ProcessSpec command_spec(const Options& options, const ::mesos::v1::TaskInfo& task,
                                const ::mesos::v1::CommandInfo& command) {
  ports::ProcessSpec spec;
  spec.argv = argv_of(command);
  for (const auto& [name, value] : options.environment) {
    if (!is_private(name)) {
      spec.env[name] = value;
    }
  }
  spec.env["MESOS_TASK_ID"] = task.task_id().value();
  for (const auto& resource : task.resources()) {
    if (resource.has_allocation_info()) {
      spec.env["MESOS_ALLOCATION_ROLE"] = resource.allocation_info().role();
    }
  }
  for (const auto* environment : {&task.command().environment(), &command.environment()}) {
    for (const auto& variable : environment->variables()) {
      spec.env[variable.name()] = variable.value();
    }
  }
  give_secrets(options.environment, &spec.env);
  spec.directory = options.sandbox;
  spec.user = options.command_user;
  spec.is_login = true;
  spec.new_session = true;
  return spec;
}

}  // namespace synod::executor
