#include "orchestration/containerizer/debugging/tools.h"

#include <charconv>

#include "orchestration/containerizer/debugging/enter_task.sh.h"
#include "orchestration/mesos/v1.h"

namespace synod::containerizer {
namespace {

bool holds_port(const Request& request, std::uint16_t port) {
  for (const auto& task : request.tasks) {
    for (const auto& resource : task.resources()) {
      for (const auto& range : resource.ranges().range()) {
        if (resource.name() == "ports" && range.begin() <= port && port <= range.end()) {
          return true;
        }
      }
    }
  }
  return false;
}

std::vector<std::string> entering(const Options& options, const Request& task, const char* verb) {
  return {"/bin/sh",
          "-c",
          debugging_enter_task_sh,
          verb,
          options.runtime,
          bundle_directory(options.work_dir, task.key.container_id),
          options.program};
}

Result<std::vector<std::string>> connect_arguments(const Options& options, const Request& task,
                                                   const Plan& plan,
                                                   const std::vector<std::string>& words) {
  std::uint16_t port = 0;
  if (words.size() > 1) {
    std::from_chars(words[1].data(), words[1].data() + words[1].size(), port);
  }
  if (port == 0 || std::to_string(port) != words[1]) {
    return Error{ErrorCode::invalid_argument, "expected a port from 1 to 65535"};
  }
  if (!plan.container && plan.network) {
    return Error{ErrorCode::unsupported, "in a pod's network, name a task that has an image"};
  }
  const bool is_on_host = !plan.container || plan.container->network == Container::Network::host;
  // The connection would lack the container's cgroup, by which this node's servers know a task.
  if (plan.container && is_on_host && !holds_port(task, port)) {
    return Error{ErrorCode::invalid_argument, "the container uses its node's network, and " +
                                                  words[1] + " is not among its ports"};
  }
  std::vector<std::string> argv = plan.container
                                      ? entering(options, task, "connect")
                                      : std::vector<std::string>{options.program, "connect-port"};
  argv.push_back(words[1]);
  if (words.size() == 2) {
    argv.insert(argv.end(), {"127.0.0.1", "::1"});
    argv.insert(argv.end(), is_on_host ? 1 : 0, options.agent_ip);
  }
  return argv;
}

}  // namespace

Result<std::vector<std::string>> tool_arguments(const Options& options, const Request& task,
                                                const Plan& plan, const SessionWish& session,
                                                const std::vector<std::string>& words) {
  if (!session.command.user().empty()) {
    return Error{ErrorCode::unsupported, words[0] + " runs as the task's user"};
  }
  if (words[0] == connect_command) {
    return connect_arguments(options, task, plan, words);
  }
  if (!plan.container || words.size() < 3 || session.debug_image.empty()) {
    return Error{ErrorCode::unsupported,
                 plan.container ? "expected an image and a command"
                                : "the task has no container; `exec` gives it its node's tools"};
  }
  std::vector<std::string> argv = entering(options, task, "debug");
  argv.insert(argv.begin(), {"unshare", "--mount", "--propagation=slave"});
  argv.push_back("/" + options.cgroups.root + "/" + task.key.container_id + tools_group_suffix);
  argv.insert(argv.end(), {session.debug_image, session.terminal ? "tty" : "pipes"});
  for (const auto& variable : session.command.environment().variables()) {
    argv.push_back(variable.name() + "=" + variable.value());
  }
  argv.insert(argv.end(), {std::string(session_variable) + "=" + session.id,
                           std::string(session_agent_variable) + "=" + task.key.agent_id, "--"});
  argv.insert(argv.end(), words.begin() + 2, words.end());
  return argv;
}

}  // namespace synod::containerizer
