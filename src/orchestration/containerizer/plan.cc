#include "orchestration/containerizer/plan.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "orchestration/containerizer/checks.h"
#include "orchestration/containerizer/compose_service.h"
#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/host_links.h"
#include "orchestration/containerizer/ignored_fields.h"
#include "orchestration/containerizer/kept_volumes.h"
#include "orchestration/containerizer/seccomp/profiles.h"
#include "orchestration/containerizer/walls.h"
#include "orchestration/mesos/shutdown_grace.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/resources/resources.h"
#include "orchestration/translate/amounts.h"
#include "orchestration/translate/ids.h"
#include "orchestration/translate/resources.h"
#include "orchestration/translate/task.h"
#include "platform/access/seal.h"

namespace synod::containerizer {

namespace {

namespace v1 = ::mesos::v1;

constexpr std::int64_t command_executor_cpus_milli = 100;
constexpr std::int64_t command_executor_memory_milli = 32'000;
constexpr char default_path[] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// Of the sandbox that all tasks of a group share.
bool is_shared_folder(const v1::Volume& volume) {
  using Source = v1::Volume::Source;
  return volume.source().type() == Source::SANDBOX_PATH &&
         volume.source().sandbox_path().type() == Source::SandboxPath::PARENT;
}

// Whose container it is.
enum class Runner { command_executor, default_executor, own_executor };

// Without an image there is no container: what would need one is refused.
std::optional<std::string> unsupported_container(const v1::ContainerInfo& container,
                                                 Runner runner) {
  for (const v1::Volume& volume : container.volumes()) {
    if (is_shared_folder(volume)) {
      continue;
    }
    if (is_host_link(volume) && runner != Runner::default_executor) {
      if (const auto why = unsupported_host_link(volume)) {
        return "volumes " + *why;
      }
      continue;
    }
    if (!is_secret(volume)) {
      return "volumes in ContainerInfo without an image are not supported by this agent, but for "
             "secrets and host paths";
    }
    if (auto why = unsupported_secret(volume, false)) {
      return why;
    }
  }
  for (const auto& network : container.network_infos()) {
    if (runner == Runner::own_executor &&
        (network.has_name() || network.port_mappings_size() > 0)) {
      return "container networks and port mappings without an image are not supported by this "
             "agent";
    }
  }
  v1::LinuxInfo linux_info = container.linux_info();
  linux_info.clear_share_cgroups();
  if (runner == Runner::command_executor && !linux_info.seccomp().unconfined() &&
      !linux_info.seccomp().profile_name().empty()) {
    linux_info.clear_seccomp();
  }
  if (linux_info.ByteSizeLong() > 0 || container.has_rlimit_info()) {
    return "linux_info and rlimit_info without an image are not supported by this agent";
  }
  return std::nullopt;
}

// Ports of this machine are a resource like others: so no two tasks map the same.
std::optional<std::string> unoffered_port(const Container& container, const v1::TaskInfo& task) {
  const auto resources = translate::resources_from(task.resources());
  const resources::Ranges held = resources ? resources->ranges("ports") : resources::Ranges();
  for (const PortMapping& mapping : container.ports) {
    if (!held.contains(mapping.host) && !mapping.is_published) {
      return "the mapped port " + std::to_string(mapping.host) +
             " is not among the task's resources (ports)";
    }
  }
  return std::nullopt;
}

std::optional<std::string> invalid(const Request& request) {
  for (const std::string* id :
       {&request.key.agent_id, &request.key.framework_id, &request.key.executor_id}) {
    if (const auto error = translate::id_error(*id)) {
      return *error;
    }
  }
  for (const v1::TaskInfo& task : request.tasks) {
    if (const auto error = translate::task_error(task)) {
      return *error;
    }
  }
  return std::nullopt;
}

// The user a command names, else its framework's, else its place's. A refusal: its place does not
// allow it to run like this.
Result<std::string, Refusal> user_for(const Options& options, const Request& request,
                                      const v1::CommandInfo& command, Container* container) {
  const std::string of_framework = request.framework.user();
  if (request.walls.empty()) {
    return command.has_user() ? command.user() : of_framework;
  }
  const auto walls = access::walls_from(request.walls);
  if (!walls) {
    return Refusal{false, walls.error().message, true};
  }
  const std::string named = !command.user().empty()       ? command.user()
                            : walls->framework_names_user ? of_framework
                                                          : "";
  if (walls->user.empty()) {
    return Refusal{false, "the tasks of " + walls->place + " have no Unix user yet; try again",
                   true};
  }
  if (auto why = request.is_running ? std::nullopt : why_beyond(*walls, named, container)) {
    if (command.user().empty() && !why_beyond(*walls, "", container)) {
      why = "the framework names the user " + named + ": name none, or " + walls->user +
            " (for Spark, in SPARK_USER). Otherwise " + *why;
    }
    return Refusal{false, *std::move(why), true};
  }
  if (!request.is_running && options.is_root && !options.switch_user && !walls->root) {
    return Refusal{false,
                   "this agent runs every task as root (--switch_user=false), which tasks of " +
                       access::top_of(walls->place) + " may not be"};
  }
  if (container != nullptr) {
    confine_host_paths(*walls, container);
  }
  if (container != nullptr) {
    container->userns = userns_within(*walls, named, *container);
    if (container->userns != Container::Userns::none && container->user.empty()) {
      container->user = container->is_docker ? command.user() : named;
    }
  }
  return user_within(*walls, named, container);
}

void add_executor_environment(const Options& options, const Request& request,
                              const std::string& sandbox, std::map<std::string, std::string>& env) {
  Duration grace = request.executor.has_shutdown_grace_period()
                       ? Duration::nanos(request.executor.shutdown_grace_period().nanoseconds())
                       : options.executor_shutdown_grace_period;
  if (request.kind == RunKind::command && !request.tasks.empty()) {
    grace = mesos::shutdown_grace_for(request.tasks.front(), grace);
  }
  env["PATH"] = default_path;
  for (const auto& [name, value] : options.environment) {
    env[name] = value;
  }
  env["MESOS_FRAMEWORK_ID"] = request.key.framework_id;
  env["MESOS_EXECUTOR_ID"] = request.key.executor_id;
  env["MESOS_SLAVE_ID"] = request.key.agent_id;
  env["MESOS_SLAVE_PID"] = "slave(1)@" + options.agent_endpoint;
  env["MESOS_AGENT_ENDPOINT"] = options.agent_endpoint;
  env["MESOS_DIRECTORY"] = sandbox;
  env["MESOS_SANDBOX"] = sandbox;
  // Every executor outlives its agent here, whatever its framework says of checkpointing.
  env["MESOS_CHECKPOINT"] = "1";
  env["MESOS_RECOVERY_TIMEOUT"] = duration_text(options.recovery_timeout);
  env["MESOS_SUBSCRIPTION_BACKOFF_MAX"] = duration_text(options.executor_reregistration_timeout);
  env["MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD"] = duration_text(grace);
  env["MESOS_HTTP_COMMAND_EXECUTOR"] = "1";
  env["LIBPROCESS_PORT"] = "0";
  // Of a task of a group the agent knows its own executor, which its framework does not.
  std::string own_id = request.key.executor_id;
  if (!request.key.parent.empty() && !request.tasks.empty()) {
    own_id += "/" + request.tasks.front().task_id().value();
    env["SYNOD_EXECUTOR_ID"] = own_id;
  }
  if (!options.executor_key.empty()) {
    env["MESOS_EXECUTOR_AUTHENTICATION_TOKEN"] =
        access::executor_token(options.executor_key, request.key.framework_id, own_id);
  }
  env["SYNOD_ENDPOINT_FILE"] = endpoint_file(options.work_dir);
  env[container_variable] = request.key.container_id;
}

// In thousandths, of what a task may have at most: its limit, else what it asked for. nullopt:
// anything, for which Mesos has "infinity".
std::optional<std::int64_t> most_of(const v1::TaskInfo& task, const char* name,
                                    const resources::Resources& asked) {
  const auto limit = task.limits().find(name);
  if (limit == task.limits().end()) {
    return asked.scalar(name);
  }
  const auto amount = translate::milli_from_double(limit->second.value());
  return amount ? std::optional(*amount) : std::nullopt;
}

std::uint64_t bytes_of_mebibytes(std::int64_t milli) {
  return (static_cast<std::uint64_t>(milli) << 20) / 1000;
}

// argv of a CommandInfo: by the shell, or as it is.
std::vector<std::string> argv_of(const v1::CommandInfo& command) {
  if (command.shell()) {
    return {"/bin/sh", "-c", command.value()};
  }
  std::vector<std::string> argv{command.value()};
  for (int i = 1; i < command.arguments_size(); ++i) {
    argv.push_back(command.arguments(i));
  }
  return argv;
}

resources::Resources held(const translate::ResourceMessages& messages) {
  const auto some = translate::resources_from(messages);
  return some ? some->unallocated() : resources::Resources();
}

// Persistent volumes of the executor and its first tasks. Those of a group's executor are seen in
// the sandbox that all share, and so are those of its tasks.
Status add_volumes(const Options& options, const Request& request, Plan& plan) {
  const std::string parent = parent_directory(options.work_dir, request.key);
  const resources::Resources of_executor = held(request.executor.resources());
  SYNOD_TRY(parent.empty() ? add_kept_volumes(options.work_dir, of_executor, plan)
                           : add_shared_volumes(options.work_dir, parent, of_executor, plan));
  for (const v1::TaskInfo& task : request.tasks) {
    const resources::Resources own = held(task.resources());
    SYNOD_TRY(add_kept_volumes(options.work_dir, own, plan));
    if (!parent.empty()) {
      SYNOD_TRY(add_shared_volumes(options.work_dir, parent, own, plan));
    }
  }
  return {};
}

// Of its own resources: those of a group's executor lie in the sandbox above.
std::vector<VolumePath> own_volumes(const Options& options, const Request& request) {
  resources::Resources all =
      request.key.parent.empty() ? held(request.executor.resources()) : resources::Resources();
  for (const v1::TaskInfo& task : request.tasks) {
    all.add(held(task.resources()));
  }
  return volume_paths(options.work_dir, all);
}

// The sandbox above a group's tasks is root's, and so are the agent's names in it.
Status check_shared(const std::string& parent, const std::string& path) {
  if (parent.empty()) {
    return Error{ErrorCode::invalid_argument,
                 "a task that belongs to no group has no parent's sandbox"};
  }
  if (path.empty() || path.starts_with('/') || !path_below("", path)) {
    return Error{ErrorCode::invalid_argument,
                 "a volume's path must stay in the parent's sandbox: " + path};
  }
  if (path_below(".synod", path) || !path_below(shared_sandboxes, path).value_or("").empty()) {
    return Error{ErrorCode::invalid_argument,
                 "the path " + path + " in the parent's sandbox is the agent's own"};
  }
  return {};
}

// Without an image a link stands for the mount.
Status link_shared_folders(const Request& request, const std::string& parent,
                           const std::vector<VolumePath>& volumes, Plan& plan) {
  for (const v1::TaskInfo& task : request.tasks) {
    for (const v1::Volume& volume : task.container().volumes()) {
      if (!is_shared_folder(volume)) {
        continue;
      }
      Mount wish;
      wish.source = volume.source().sandbox_path().path();
      SYNOD_TRY(check_shared(parent, wish.source));
      SYNOD_TRY(check_plain(volume.container_path()));
      Mount mount = through_volumes(volumes, wish).front();
      if (!mount.confined_to.empty()) {
        return Error{
            ErrorCode::invalid_argument,
            "without an image a task shares a whole persistent volume, not " + wish.source};
      }
      if (!mount.is_persistent) {
        mount.source = parent + "/" + mount.source;
        plan.shared_directories.push_back(mount.source);
      }
      plan.links.push_back({mount.source, plan.sandbox + "/" + volume.container_path()});
    }
  }
  return {};
}

// Volumes whose source lies in its sandbox, or in the one that the tasks of a group share.
Status add_sandbox_volumes(const Options& options, const Request& request, Plan& plan) {
  const std::string parent = parent_directory(options.work_dir, request.key);
  const std::vector<VolumePath> own = own_volumes(options, request);
  std::vector<VolumePath> shared =
      volume_paths(options.work_dir, held(request.executor.resources()));
  const auto& of_tasks = request.group_volumes.empty() ? own : request.group_volumes;
  shared.append_range(of_tasks);
  if (!plan.container) {
    return link_shared_folders(request, parent, shared, plan);
  }
  std::vector<Mount> mounts;
  for (const Mount& wish : plan.container->mounts) {
    SYNOD_TRY(wish.is_shared ? check_shared(parent, wish.source) : Status());
    if (wish.source.starts_with('/')) {
      mounts.push_back(wish);
      continue;
    }
    for (Mount& mount : through_volumes(wish.is_shared ? shared : own, wish)) {
      if (mount.is_shared) {
        mount.source = parent + "/" + mount.source;
        plan.shared_directories.push_back(mount.source);
      }
      if (!mount.is_persistent && !request.walls.empty()) {
        mount.confined_to = mount.is_shared ? parent : plan.sandbox;
      }
      mounts.push_back(std::move(mount));
    }
  }
  plan.container->mounts = std::move(mounts);
  return {};
}

ports::ProcessSpec process_of(const Options& options, const Request& request,
                              const std::string& sandbox, const std::string& user) {
  ports::ProcessSpec spec;
  spec.directory = sandbox;
  spec.new_session = true;
  spec.barrier = true;
  add_executor_environment(options, request, sandbox, spec.env);
  // Its own words go to its log: stdout and stderr of the sandbox are the command's alone.
  for (int number : {1, 2}) {
    spec.descriptors.push_back(
        {number, ports::Descriptor::Kind::append_file, executor_log(sandbox)});
  }
  if (request.kind == RunKind::command) {
    spec.argv = {options.program, "executor"};
    return spec;
  }
  const v1::CommandInfo& command = request.executor.command();
  spec.argv = {options.program, "shim", "--state_directory=" + state_directory(sandbox)};
  // With an image too: its output is that user's, and is rotated with their rights.
  if (options.switch_user && options.is_root && !user.empty()) {
    spec.argv.push_back("--user=" + user);
  }
  if (has_image(request.executor.container())) {
    return spec;  // its bundle says what to run, and as whom
  }
  spec.argv.push_back("--");
  for (std::string& word : argv_of(command)) {
    spec.argv.push_back(std::move(word));
  }
  // The shim is root. Like secrets, these get their real names only in its child.
  for (const auto& variable : command.environment().variables()) {
    if (variable.type() != v1::Environment::Variable::SECRET) {
      spec.env[secret_variable_prefix + variable.name()] = variable.value();
    }
  }
  return spec;
}

}  // namespace

CgroupLimits limits_of(const Options& options, const Request& request) {
  const auto unallocated = [](const translate::ResourceMessages& messages) {
    auto some = translate::resources_from(messages);
    return some ? some->unallocated() : resources::Resources();
  };
  const bool is_ours = request.kind == RunKind::command && request.executor.resources_size() == 0;
  resources::Resources total = unallocated(request.executor.resources());
  const std::int64_t own_cpus = is_ours ? command_executor_cpus_milli : 0;
  const std::int64_t own_memory = is_ours ? command_executor_memory_milli : 0;
  std::optional<std::int64_t> cpus_max = total.scalar("cpus") + own_cpus;
  std::optional<std::int64_t> memory_max = total.scalar("mem") + own_memory;
  const auto add = [](std::optional<std::int64_t>& sum, std::optional<std::int64_t> part) {
    sum = sum && part ? std::optional(*sum + *part) : std::nullopt;
  };
  bool limits_cpus = options.cgroups_enable_cfs;
  for (const v1::TaskInfo& task : request.tasks) {
    const resources::Resources asked = unallocated(task.resources());
    add(cpus_max, most_of(task, "cpus", asked));
    add(memory_max, most_of(task, "mem", asked));
    limits_cpus = limits_cpus || task.limits().contains("cpus");
    total.add(asked);
  }
  CgroupLimits limits;
  limits.cpus_milli = total.scalar("cpus") + own_cpus;
  limits.gives_way = options.revocable_cpu_low_priority && total.revocable().scalar("cpus") > 0;
  limits.cpus_milli_max = limits_cpus ? cpus_max.value_or(0) : 0;
  limits.memory_bytes = bytes_of_mebibytes(total.scalar("mem") + own_memory);
  limits.memory_bytes_max = bytes_of_mebibytes(memory_max.value_or(0));
  return limits;
}

std::optional<std::string> unsupported(const v1::TaskInfo& task) {
  if (!task.has_executor()) {
    if (auto why = unsupported_checks(task)) {
      return why;
    }
  }
  if (task.has_executor() && has_image(task.container())) {
    return "an image for a task of a framework's own executor is not supported by this agent";
  }
  if (task.has_executor() && std::ranges::any_of(task.container().volumes(), is_host_link)) {
    return "host paths for a task of a framework's own executor are not supported by this agent";
  }
  if (task.has_container() && !has_image(task.container())) {
    if (auto why = unsupported_container(task.container(), task.has_executor()
                                                               ? Runner::own_executor
                                                               : Runner::command_executor)) {
      return why;
    }
  }
  return task.has_command() ? unsupported_secrets(task.command()) : std::nullopt;
}

std::optional<std::string> unsupported(const v1::ExecutorInfo& executor) {
  if (executor.has_container() && has_image(executor.container())) {
    if (executor.type() == v1::ExecutorInfo::DEFAULT) {
      return "an image for the default executor is not supported by this agent: its tasks may have "
             "some";
    }
  } else if (executor.has_container()) {
    // Ours makes one for all tasks of a group.
    const bool is_ours = executor.type() == v1::ExecutorInfo::DEFAULT;
    if (is_ours && executor.container().has_tty_info()) {
      return "tty_info of the default executor is not supported by this agent: its tasks may have "
             "one each";
    }
    if (auto why = unsupported_container(
            executor.container(), is_ours ? Runner::default_executor : Runner::own_executor)) {
      return why;
    }
  }
  return executor.has_command() ? unsupported_secrets(executor.command()) : std::nullopt;
}

std::string duration_text(Duration duration) {
  const std::int64_t nanos = duration.nanos();
  struct Unit {
    std::int64_t nanos;
    const char* name;
  };
  for (const Unit& unit : {Unit{3'600'000'000'000, "hrs"}, Unit{60'000'000'000, "mins"},
                           Unit{1'000'000'000, "secs"}, Unit{1'000'000, "ms"}, Unit{1000, "us"}}) {
    if (nanos >= unit.nanos && nanos % unit.nanos == 0) {
      return std::to_string(nanos / unit.nanos) + unit.name;
    }
  }
  return std::to_string(nanos) + "ns";
}

namespace {

Result<Container, Refusal> container_of(const Options& options, const v1::ContainerInfo& info) {
  auto container = container_from(info, options.default_registry);
  if (!container) {
    return Refusal{container.error().code == ErrorCode::invalid_argument,
                   container.error().message};
  }
  for (Mount& mount : container->mounts) {
    if (mount.is_named) {
      mount.source = volume_directory(options.work_dir, mount.source);
    }
  }
  return std::move(*container);
}

// Of a framework's own, which must reach this agent.
Result<Container, Refusal> container_of(const Options& options, const v1::ExecutorInfo& executor) {
  auto container = container_of(options, executor.container());
  if (container && container->network != Container::Network::host) {
    return Refusal{false,
                   "a framework's own executor in another network than the machine's is not "
                   "supported by this agent"};
  }
  return container;
}

Result<Container, Refusal> container_of(const Options& options, const v1::TaskInfo& task,
                                        const mesos::TaskSetup& setup) {
  auto container = container_of(options, task.container());
  if (!container) {
    return container;
  }
  apply_setup(setup, *container);
  if (const auto why = unoffered_port(*container, task)) {
    return Refusal{true, *why};
  }
  if (container->network == Container::Network::none && is_asked_by_network(task)) {
    return Refusal{false,
                   "HTTP and TCP checks of a container without a network are not "
                   "supported by this agent"};
  }
  return std::move(*container);
}

void tell_network(const GroupNetwork& network, std::map<std::string, std::string>& env) {
  env["SYNOD_NETWORK"] = "bridge";
  env["SYNOD_NETWORK_FILE"] = network.file;
  env["SYNOD_NETWORK_DIRECTORY"] = network.directory;
}

// A task without an image gets the network that it asks for as a group of one would.
Status add_plain_network(const Options& options, const Request& request, Plan& plan) {
  if (plan.container || request.kind != RunKind::command || request.tasks.empty()) {
    return {};
  }
  const v1::TaskInfo& task = request.tasks.front();
  const auto asks = [](const v1::NetworkInfo& network) {
    return network.has_name() || network.port_mappings_size() > 0;
  };
  if (std::ranges::none_of(task.container().network_infos(), asks)) {
    return {};
  }
  if (!request.key.parent.empty()) {
    return Error{ErrorCode::unsupported,
                 "a network of its own for a task of a group without an image is not supported by "
                 "this agent"};
  }
  SYNOD_TRY_ASSIGN(Container own, network_from(task.container()));
  apply_setup(plan.setup, own);
  auto why = unoffered_port(own, task);
  if (const auto walls = access::walls_from(request.walls); !why && walls) {
    why = why_beyond(*walls, "", &own);
  }
  if (why) {
    return Error{ErrorCode::invalid_argument, *why};
  }
  const std::string& id = request.key.container_id;
  plan.network = group_network(
      id,
      provisioner_directory(options.work_dir) + "/network/" + task_networks_directory + "/" + id,
      options.network_addresses(), own.hostname);
  tell_network(*plan.network, plan.process.env);
  plan.process.env["SYNOD_PORTS"] = ports_text(own.ports, options.agent_ip);
  return {};
}

// With an image it goes into the bundle; without one the executor applies it.
Status add_seccomp(const Options& options, const Request& request, Plan& plan) {
  const bool is_command = request.kind == RunKind::command && !request.tasks.empty();
  const std::string& name =
      (is_command ? request.tasks.front().container() : request.executor.container())
          .linux_info()
          .seccomp()
          .profile_name();
  if (name.empty()) {
    return {};
  }
  const auto profile = options.seccomp_profiles.find(name);
  if (profile == options.seccomp_profiles.end()) {
    return Error{ErrorCode::not_found,
                 "this agent's --seccomp_config_dir has no seccomp profile " + name};
  }
  if (!plan.container) {
    SYNOD_TRY_ASSIGN(const json::Value rules, named_seccomp_profile(profile->second, {}, ""));
    plan.process.env["SYNOD_SECCOMP"] = json::to_string(rules);
  }
  return {};
}

// The network that the group's executor asks for, unless the task has one of its own. Each task
// leads those ports into it that are among its resources; those of the executor any of them does.
Status add_group_network(const Options& options, const Request& request, Plan& plan) {
  const std::string parent = parent_directory(options.work_dir, request.key);
  const bool has_own = plan.container && plan.container->network != Container::Network::host;
  if (parent.empty() || has_own) {
    return {};
  }
  SYNOD_TRY_ASSIGN(const Container shared, network_from(request.executor.container()));
  if (shared.network == Container::Network::host) {
    return {};
  }
  plan.network = group_network(request.key.parent, state_directory(parent) + "/network",
                               options.network_addresses(), shared.hostname);
  if (plan.container) {
    plan.container->network = Container::Network::bridge;
    plan.container->joined_network = plan.network->file;
  }
  const auto ports_in = [&shared](const translate::ResourceMessages& resources) {
    const resources::Ranges ranges = held(resources).ranges("ports");
    std::vector<PortMapping> ports;
    std::copy_if(shared.ports.begin(), shared.ports.end(), std::back_inserter(ports),
                 [&ranges](const PortMapping& port) { return ranges.contains(port.host); });
    return ports;
  };
  auto& env = plan.process.env;
  tell_network(*plan.network, env);
  env["SYNOD_SHARED_PORTS"] = ports_text(ports_in(request.executor.resources()), options.agent_ip);
  for (const v1::TaskInfo& task : request.tasks) {
    env["SYNOD_PORTS"] = ports_text(ports_in(task.resources()), options.agent_ip);
  }
  return {};
}

// Of a command task, or of a framework's own executor: that gives its tasks theirs.
Status add_terminal(const Options&, const Request& request, Plan& plan) {
  const bool is_command = request.kind == RunKind::command && !request.tasks.empty();
  const v1::ContainerInfo& container =
      is_command ? request.tasks.front().container() : request.executor.container();
  if (!container.has_tty_info() && !(plan.container && plan.container->has_terminal)) {
    return {};
  }
  const v1::TTYInfo::WindowSize& size = container.tty_info().window_size();
  if (std::max(size.rows(), size.columns()) > std::numeric_limits<std::uint16_t>::max()) {
    return Error{ErrorCode::invalid_argument,
                 "tty_info: a terminal has at most 65535 rows and columns"};
  }
  plan.terminal = ports::TerminalSize{static_cast<std::uint16_t>(size.rows()),
                                      static_cast<std::uint16_t>(size.columns())};
  plan.process.env["SYNOD_TERMINAL"] =
      std::to_string(size.rows()) + " " + std::to_string(size.columns());
  return {};
}

// An image gets the socket's folder, for each start of the agent makes the file anew. A folder of
// the operator's choice may hold what no container is to see: then the port must do.
Status add_executor_socket(const Options& options, const Request& request, Plan& plan) {
  constexpr char variable[] = "MESOS_DOMAIN_SOCKET";
  constexpr char in_image[] = "/run/synod-agent";
  const std::string own = sockets_directory(options.work_dir);
  if (request.kind != RunKind::custom || options.executor_socket.empty()) {
    return {};
  }
  if (!plan.container) {
    plan.process.env.emplace(variable, options.executor_socket);
  } else if (options.executor_socket == own + executor_socket_name) {
    plan.container->mounts.push_back(
        {.source = own, .target = in_image, .read_only = true, .image = std::nullopt});
    plan.process.env.emplace(variable, std::string(in_image) + executor_socket_name);
  }
  return {};
}

// With the other tasks of its group: then these hold it, and it has none of its own.
bool shares_limits(const Request& request) {
  if (request.key.parent.empty() || request.tasks.empty()) {
    return false;
  }
  const v1::LinuxInfo& linux_info = request.tasks.front().container().linux_info();
  return !linux_info.has_share_cgroups() || linux_info.share_cgroups();
}

// What only our own executor carries out, and part of it only in an image.
Result<mesos::TaskSetup, Refusal> checked_setup(const v1::CommandInfo& command, bool is_command,
                                                bool is_boxed) {
  auto setup = mesos::setup_of(command);
  if (!setup) {
    return Refusal{setup.error().code == ErrorCode::invalid_argument, setup.error().message};
  }
  if (!is_command && *setup != mesos::TaskSetup()) {
    return Refusal{true, "a framework's own executor cannot have a task's setup"};
  }
  if (!is_boxed && (setup->image_check || setup->ignores_image_cmd)) {
    return Refusal{true, "the task's setup refers to an image, but it has none"};
  }
  return std::move(*setup);
}

Status add_secrets(const Options&, const Request& request, Plan& plan) {
  plan.secrets = secrets_of(request, plan.sandbox_owner);
  add_file_secrets(plan);
  if (const auto problem = mesos::problem_with(plan.setup.files, plan.container.has_value())) {
    return Error{ErrorCode::invalid_argument, "the " + problem->field + " of the file " +
                                                  plan.setup.files[problem->index].path + " " +
                                                  problem->text};
  }
  return {};
}

void add_inherited(const Options& options, const Request& request, Plan& plan) {
  // An image does not see this machine's, and may have its own.
  if (!plan.container && !options.java_library.empty()) {
    plan.process.env.emplace("MESOS_NATIVE_JAVA_LIBRARY", options.java_library);
    plan.process.env.emplace("MESOS_NATIVE_LIBRARY", options.java_library);
  }
  add_mesh(options, request, plan);
  if (request.kind == RunKind::command && !plan.sandbox_owner.empty()) {
    plan.process.env["SYNOD_COMMAND_USER"] = plan.sandbox_owner;
  }
}

std::optional<Refusal> refusal_of_messages(const Request& request) {
  if (const auto error = invalid(request)) {
    return Refusal{true, *error};
  }
  if (const auto why = unsupported(request.executor)) {
    return Refusal{false, *why};
  }
  for (const v1::TaskInfo& task : request.tasks) {
    if (const auto why = unsupported(task)) {
      return Refusal{false, *why};
    }
  }
  if (const auto field = request.is_running ? std::nullopt : ignored_field(request)) {
    return Refusal{false, *field + " is not supported by this agent"};
  }
  return std::nullopt;
}

}  // namespace

Result<Plan, Refusal> plan(const Options& options, const Request& request) {
  if (auto refusal = refusal_of_messages(request)) {
    return *std::move(refusal);
  }
  const bool is_command = request.kind == RunKind::command && !request.tasks.empty();
  const v1::CommandInfo& command =
      is_command ? request.tasks.front().command() : request.executor.command();
  Plan made;
  const bool is_boxed =
      has_image(is_command ? request.tasks.front().container() : request.executor.container());
  auto setup = checked_setup(command, is_command, is_boxed);
  if (!setup) {
    return std::move(setup.error());
  }
  made.setup = std::move(*setup);
  if (is_boxed) {
    auto container = is_command ? container_of(options, request.tasks.front(), made.setup)
                                : container_of(options, request.executor);
    if (!container) {
      return std::move(container.error());
    }
    made.container = std::move(*container);
  }
  made.sandbox = sandbox_directory(options.work_dir, request.key);
  made.directories = {made.sandbox, state_directory(made.sandbox)};
  auto user = user_for(options, request, command, made.container ? &*made.container : nullptr);
  if (!user) {
    return std::move(user.error());
  }
  made.sandbox_owner =
      options.switch_user && options.is_root && *user != options.own_user ? *user : "";
  for (const auto add : {add_sandbox_volumes, add_volumes, add_host_links}) {
    if (const Status added = add(options, request, made); !added) {
      return Refusal{true, added.error().message};
    }
  }
  auto artifacts = artifacts_from(command, options.frameworks_home);
  if (!artifacts) {
    return Refusal{false, artifacts.error().message};
  }
  made.artifacts = std::move(*artifacts);
  made.limits = limits_of(options, request);
  if (shares_limits(request)) {
    made.limits.cpus_milli_max = 0;
    made.limits.memory_bytes_max = 0;
  }
  made.cgroups = plan_cgroups(options.cgroups, cgroup_name(request.key), made.limits);
  made.process = process_of(options, request, made.sandbox, *user);
  made.process.cgroups = made.cgroups.directories;
  for (const auto add : {add_plain_network, add_group_network, add_service_network, add_seccomp,
                         add_terminal, add_executor_socket, add_private_view, add_secrets}) {
    if (const Status added = add(options, request, made); !added) {
      return Refusal{added.error().code == ErrorCode::invalid_argument, added.error().message};
    }
  }
  made.process.env.merge(rotation_environment(
      options.rotation, command,
      is_command ? request.tasks.front().labels() : request.executor.labels()));
  add_inherited(options, request, made);
  return made;
}

}  // namespace synod::containerizer
