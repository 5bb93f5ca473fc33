#include "orchestration/containerizer/session.h"

#include <algorithm>

#include "orchestration/containerizer/debugging/command_cgroup.h"
#include "orchestration/containerizer/debugging/tools.h"
#include "orchestration/containerizer/lend_tar.sh.h"
#include "orchestration/containerizer/userns/setup.h"
#include "orchestration/mesos/task_setup.h"
#include "orchestration/mesos/v1.h"
#include "platform/base/text/strings.h"

namespace synod::containerizer {

namespace {

namespace v1 = ::mesos::v1;

Error refused_in_session(const std::string& what) {
  return Error{ErrorCode::unsupported, what + " is not supported for a command beside a task"};
}

Status check_wish(const v1::CommandInfo& command) {
  if (command.value().empty()) {
    return Error{ErrorCode::invalid_argument, "'command.value' is needed: what to run"};
  }
  if (command.uris_size() > 0) {
    return refused_in_session("fetching URIs (command.uris)");
  }
  for (const auto& variable : command.environment().variables()) {
    if (variable.type() == v1::Environment::Variable::SECRET) {
      return refused_in_session("a secret environment variable");
    }
  }
  return {};
}

std::vector<std::string> words_of(const v1::CommandInfo& command) {
  if (command.shell()) {
    return {"/bin/sh", "-c", command.value()};
  }
  std::vector<std::string> words{command.value()};
  for (int i = 1; i < command.arguments_size(); ++i) {  // the first is its name, by Mesos' custom
    words.push_back(command.arguments(i));
  }
  return words;
}

// The process may be the executor, which has the command's variables under a prefix. The token of
// our own executor would let the task speak for it.
std::map<std::string, std::string> of_command(const Request& task,
                                              const std::map<std::string, std::string>& found) {
  const std::string_view prefix = secret_variable_prefix;
  std::map<std::string, std::string> environment;
  for (const auto& [name, value] : found) {
    if (name.starts_with(prefix)) {
      environment[name.substr(prefix.size())] = value;
    } else if (task.kind != RunKind::command || name != "MESOS_EXECUTOR_AUTHENTICATION_TOKEN") {
      environment.emplace(name, value);
    }
  }
  return environment;
}

// Under v1 the command stays in the task's other groups.
std::vector<std::string> cgroups_of_command(const Cgroups& cgroups, const Request& task,
                                            const Plan& of_task) {
  std::vector<std::string> directories = of_task.cgroups.directories;
  if (cgroups.memory) {
    directories.back() =
        memory_directory(cgroups, task.key.container_id + tools_group_suffix + commands_group);
  }
  return directories;
}

// A runtime starts commands only in the container's cgroup or below. So it is given one below,
// which `move-command` empties into that of the commands.
void leave_cgroup(const Options& options, const Request& task, std::vector<std::string>& argv) {
  constexpr char entry[] = "entering";
  const Cgroups& cgroups = options.cgroups;
  argv.push_back(std::string("--cgroup=") +
                 (cgroups.version == CgroupVersion::v1 ? "memory:" : "") + entry);
  argv.insert(
      argv.begin(),
      {options.program, "move-command",
       memory_directory(cgroups, cgroup_name(task.key) + runtime_group) + "/" + entry,
       memory_directory(cgroups, task.key.container_id + tools_group_suffix + commands_group)});
}

// By the runtime, which stays in front of it: what it reads and writes, its size and its exit
// status go through. Outside of the task's groups, for its memory is not the task's.
Status enter_container(const Options& options, const Request& task, const SessionWish& wish,
                       ports::ProcessSpec& spec) {
  const std::string& container = task.key.container_id;
  const std::string bundle = bundle_directory(options.work_dir, container);
  std::vector<std::string> argv{options.runtime, "--root=" + bundle + "/state", "exec"};
  if (spec.argv.front() == signal_command) {
    const auto number = mesos::signal_number(spec.argv.back());
    if (!number) {
      return Error{ErrorCode::invalid_argument, spec.argv.back() + " is not a signal"};
    }
    spec.argv = {argv[0], argv[1], "kill", container, std::to_string(*number)};
    return {};
  }
  const bool is_the_task = spec.argv.front() == held_command;
  if (spec.argv.front() == tar_command) {
    argv.insert(argv.begin(), {"/bin/sh", "-c", lend_tar_sh, bundle});
    if (std::ranges::contains(spec.argv, "-")) {  // a held container lasts while data flows
      argv.push_back("--pid-file=" + bundle + "/main.pid");
    }
  } else if (is_the_task) {
    argv.insert(argv.begin(), {"/bin/sh", bundle + "/main"});  // which adds the arguments
    argv.push_back("--pid-file=" + bundle + "/main.pid");
    spec.argv.clear();
  }
  if (options.cgroups.memory && !is_the_task) {
    leave_cgroup(options, task, argv);
  }
  if (wish.terminal) {
    argv.emplace_back("--tty");
  }
  if (const std::string& user = wish.command.user(); !user.empty()) {
    if (user.find_first_not_of("0123456789:") != std::string::npos) {
      return refused_in_session("a user of a container by name (its number is)");
    }
    // Further numbers are supplementary groups.
    const std::vector<std::string> numbers = text::to_strings(text::split(user, ':'));
    argv.push_back("--user=" + numbers[0] + (numbers.size() > 1 ? ":" + numbers[1] : ""));
    for (std::size_t i = 2; i < numbers.size(); ++i) {
      argv.push_back("--additional-gids=" + numbers[i]);
    }
  }
  for (const char* name : {session_variable, session_agent_variable}) {
    argv.push_back("--env=" + std::string(name) + "=" + spec.env[name]);
  }
  for (const auto& variable : wish.command.environment().variables()) {
    argv.push_back("--env=" + variable.name() + "=" + variable.value());
  }
  argv.push_back(container);
  argv.append_range(spec.argv);
  spec.argv = std::move(argv);
  return {};
}

}  // namespace

Result<ports::ProcessSpec> plan_session(const Options& options, const Request& task,
                                        const SessionWish& wish) {
  SYNOD_TRY(check_wish(wish.command));
  Request running = task;
  running.is_running = true;
  auto of_task = plan(options, running);
  if (!of_task) {
    return Error{ErrorCode::unsupported, of_task.error().message};
  }
  ports::ProcessSpec spec;
  spec.argv = words_of(wish.command);
  spec.new_session = true;
  spec.terminal = wish.terminal;
  if (!wish.terminal) {
    using Kind = ports::Descriptor::Kind;
    spec.descriptors = {{0, Kind::pipe_in, ""}, {1, Kind::pipe_out, ""}, {2, Kind::pipe_out, ""}};
  }
  spec.env = of_task->container ? of_task->process.env : of_command(task, wish.environment);
  spec.env[session_variable] = wish.id;
  spec.env[session_agent_variable] = task.key.agent_id;
  const bool is_tool = spec.argv.front() == connect_command || spec.argv.front() == debug_command;
  if (is_tool) {
    SYNOD_TRY_ASSIGN(spec.argv, tool_arguments(options, task, *of_task, wish, spec.argv));
    if (of_task->container) {
      return spec;  // the tool enters it by itself
    }
  } else if (of_task->container) {
    SYNOD_TRY(enter_container(options, task, wish, spec));
    const Container& container = *of_task->container;
    if (container.userns != Container::Userns::none) {
      const auto prefix =
          runtime_prefix(container, bundle_directory(options.work_dir, task.key.container_id));
      spec.argv.insert(spec.argv.begin(), prefix.begin(), prefix.end());
    }
    return spec;
  }
  for (const auto& variable : wish.command.environment().variables()) {
    spec.env[variable.name()] = variable.value();
  }
  spec.mounts_of = options.is_root ? wish.beside : 0;
  spec.directory = of_task->sandbox;
  if (!is_tool) {  // a pool of forwarded connections would take the commands' memory
    spec.cgroups = cgroups_of_command(options.cgroups, task, *of_task);
  }
  spec.user = of_task->sandbox_owner;
  if (const std::string& user = wish.command.user(); !user.empty() && user != options.own_user) {
    if (!options.is_root || !options.switch_user) {
      return refused_in_session("another user on an agent that cannot switch to it");
    }
    spec.user = user;
  }
  return spec;
}

}  // namespace synod::containerizer
