// How a command is run beside a task, or as it, where there is no image.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "platform/ports/processes.h"

namespace mesos::v1 {
class CommandInfo;
class TaskInfo;
}  // namespace mesos::v1

namespace synod::executor {

struct Options;

// By the shell, or as it is.
std::vector<std::string> argv_of(const ::mesos::v1::CommandInfo& command);

// What the agent gave the executor for the command alone: variables that are secrets.
void give_secrets(const std::map<std::string, std::string>& of_executor,
                  std::map<std::string, std::string>* environment);

// In the task's sandbox, environment and user; a variable of `command` wins. `command` is the
// task's own, or that of one of its checks. Without descriptors.
ports::ProcessSpec command_spec(const Options& options, const ::mesos::v1::TaskInfo& task,
                                const ::mesos::v1::CommandInfo& command);

}  // namespace synod::executor
