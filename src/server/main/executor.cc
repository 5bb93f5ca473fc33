// `synod executor` and `synod shim`: what agents start. Internal: people have no use for them.
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <filesystem>
#include <fstream>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <utility>

#include "orchestration/executor/node.h"
#include "orchestration/executor/shim.h"
#include "platform/machine/datagrams.h"
#include "platform/machine/machine.h"
#include "platform/machine/posix/allocation_limit.h"
#include "platform/machine/posix/dnat.h"
#include "platform/machine/posix/mounts.h"
#include "platform/machine/posix/untrusted_paths.h"
#include "platform/machine/server_ports.h"
#include "platform/machine/spawn.h"
#include "platform/machine/terminal_socket.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/port_ranges.h"
#include "server/dataplane/docker_socket.h"
#include "server/dataplane/private_view.h"
#include "server/dataplane/task_account.h"
#include "server/dataplane/task_resolver.h"
#include "server/main/agent_work_dir.h"
#include "server/main/seccomp_filter.h"
#include "server/session/session.h"

namespace synod::cli {

namespace {

constexpr int exit_unwanted = 127;

// What the task inherits. A machine that runs out of memory is to kill it before any server.
void set_task_attributes() {
  constexpr int task_oom_score = 500;
  constexpr char score_file[] = "/proc/self/oom_score_adj";
  if (int score = 0; std::ifstream(score_file) >> score && score < task_oom_score) {
    std::ofstream(score_file) << task_oom_score;
  }
  // Without an image it has the umask that its agent was started with.
  if (const char* mask = std::getenv("SYNOD_UMASK");
      mask != nullptr && std::getenv("SYNOD_BUNDLE") == nullptr) {
    ::umask(static_cast<mode_t>(std::strtoul(mask, nullptr, 10)));
  }
  ::unsetenv("SYNOD_UMASK");
}

// The agent lets us go once it has written down that we exist. What can be made ready before that
// is; nothing runs if the agent is gone by then, or wants us no more.
class AgentsBarrier {
 public:
  AgentsBarrier() {
    if (const char* number = std::getenv(ports::barrier_variable)) {
      descriptor_ = std::atoi(number);
      ::unsetenv(ports::barrier_variable);  // no business of what we start
    }
  }

  bool wait() const {
    if (descriptor_ < 0) {
      return true;
    }
    char byte = 0;
    ssize_t got = 0;
    do {
      got = ::read(descriptor_, &byte, 1);
    } while (got < 0 && errno == EINTR);
    ::close(descriptor_);
    return got == 1;
  }

 private:
  int descriptor_ = -1;
};

// Where the kernel or an agent's own container does not allow it, the agent's ballast remains.
void limit_task_allocations() {
  constexpr char variable[] = "SYNOD_TASK_ALLOCATIONS";
  if (const char* file = std::getenv(variable)) {
    static_cast<void>(machine::limit_allocations(file));
    ::unsetenv(variable);
  }
}

// The command and its checks run in the network of their group, and look names up as it does. No
// program of root's stands between us and them, so none sees their environment.
Status join_group_network(const executor::Options& options) {
  if (options.network_file.empty() || !options.image.bundle.empty()) {
    return {};
  }
  SYNOD_TRY(machine::unshare_mounts());
  for (const std::string name : {"/hosts", "/resolv.conf"}) {
    SYNOD_TRY(machine::bind_file(options.network_directory + name, "/etc" + name));
  }
  return machine::spawn_in_network(options.network_file);
}

Status filter_system_calls(executor::Options& options) {
  const auto profile = options.environment.extract("SYNOD_SECCOMP");
  if (profile.empty()) {
    return {};
  }
  SYNOD_TRY_ASSIGN(Bytes program, compile_seccomp_filter(profile.mapped()));
  machine::spawn_with_seccomp(std::move(program));
  return {};
}

// They are then like other mapped ports, but on all IPv4 addresses.
void keep_published_ports_behind_firewall(executor::Options& options) {
  for (auto* list : {&options.ports, &options.shared_ports}) {
    for (ports::MappedPort& port : *list) {
      if (std::exchange(port.is_published, false) && port.at.host == "::") {
        port.at.host = "0.0.0.0";
      }
    }
  }
}

std::string server_in_the_way(const ports::MappedPort& port) {
  const auto is_any = [](const std::string& host) { return host == "::" || host == "0.0.0.0"; };
  for (const auto& [at, role] : machine::ServerPortsReader().read()) {
    if (!port.is_udp && at.port == port.at.port &&
        (at.host == port.at.host || is_any(at.host) || is_any(port.at.host))) {
      return fmt::format("port {} is in use by Synod's {}. Publish another; with Compose: {}",
                         at.port, role, move_port_command(at.port));
    }
  }
  return "";
}

// The sandbox and the cgroup are both named after the container's id.
std::vector<std::int64_t> others_in_cgroup(const std::string& sandbox) {
  constexpr std::size_t id_size_min = 32;
  const std::string id = sandbox.substr(sandbox.rfind('/') + 1);
  std::vector<std::int64_t> pids;
  std::error_code error;
  for (std::filesystem::directory_iterator it("/proc", error), end;
       id.size() >= id_size_min && !error && it != end; it.increment(error)) {
    const std::int64_t pid = std::strtoll(it->path().filename().c_str(), nullptr, 10);
    std::string groups;
    std::getline(std::ifstream(it->path() / "cgroup"), groups, '\0');
    if (pid > 1 && pid != ::getpid() && pid != ::getppid() && groups.contains(id)) {
      pids.push_back(pid);
    }
  }
  return pids;
}

void set_up_published_ports(executor::Options& options) {
  options.redirect_ports = machine::redirect_ports;
  options.server_in_the_way = server_in_the_way;
  if (!may_bypass_firewall(options.link.endpoint_file)) {
    keep_published_ports_behind_firewall(options);
  }
}

}  // namespace

int executor_main(const std::vector<std::string>& arguments) {
  const std::string resolv_conf = mount_task_resolv_conf();
  set_task_attributes();
  const auto private_view = enter_private_view();
  limit_task_allocations();
  const AgentsBarrier barrier;
  Flags flags("executor", "run one command task (internal; started by the agent)");
  if (const auto code = flags.parse(arguments)) {
    return *code;
  }
  auto options = executor::options_from_environment(own_environment());
  if (!options) {
    stdio::println(stderr, "synod executor: {}", options.error().message);
    return exit_usage;
  }
  if (const Status joined = join_group_network(*options); !joined) {
    stdio::println(stderr, "synod executor: network setup failed: {}", joined.error().message);
    return exit_failed;
  }
  if (!private_view) {
    options->cannot_start = private_view.error().message;
  }
  if (const Status filtered = filter_system_calls(*options); !filtered) {
    options->cannot_start = filtered.error().message;
  }
  if (!resolv_conf.empty()) {
    add_task_account(options->command_user, options->sandbox,
                     resolv_conf.substr(0, resolv_conf.rfind('/')));
  }
  const bool is_in_group_network = !options->network_file.empty() && options->image.bundle.empty();
  keep_task_resolv_conf(is_in_group_network ? options->network_directory + "/resolv.conf"
                                            : resolv_conf);
  machine::distrust_below(options->sandbox);
  options->image.listen_for_terminal = machine::listen_for_terminal;
  set_up_published_ports(*options);
  if (!options->image.bundle.empty()) {
    // A runtime leaves the container's first process to us, and we hear how it ends.
    ::prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
  } else {
    options->cgroup_members = std::bind_front(others_in_cgroup, options->sandbox);
  }
  machine::Machine machine({});
  std::optional<DockerSocket> docker;
  if (const auto app = options->environment.extract("SYNOD_DOCKER_API"); !app.empty()) {
    docker.emplace(machine.main_lane(), machine.network(), app.mapped());
    if (const Status opened = docker->open(options->image.bundle); !opened) {
      options->cannot_start = opened.error().message;
    }
  }
  int code = exit_success;
  const auto datagrams = machine::make_datagram_network();
  auto node =
      std::make_unique<executor::Node>(*options, machine.main_lane(), machine.network(), *datagrams,
                                       machine.disk(), machine.processes(), [&](int result) {
                                         code = result;
                                         machine.stop();
                                       });
  for (const int number : {SIGTERM, SIGINT}) {
    machine.on_signal(number, [&node] { node->terminate(); });
  }
  if (!barrier.wait()) {
    return exit_unwanted;
  }
  machine.main_lane().after(Duration(), [&node] { node->start(); });
  machine.run();
  node.reset();
  return code;
}

int shim_main(const std::vector<std::string>& arguments) {
  const std::string resolv_conf = mount_task_resolv_conf();
  set_task_attributes();
  const auto private_view = enter_private_view();
  if (!private_view) {
    stdio::println(stderr, "synod shim: {}", private_view.error().message);
    return exit_failed;
  }
  limit_task_allocations();
  keep_task_resolv_conf(resolv_conf);
  const AgentsBarrier barrier;
  executor::ShimOptions options;
  Flags flags(
      "shim",
      "run a framework's executor and record its exit status (internal; started by the agent)");
  flags.text("state_directory=DIR", &options.state_directory, "directory for the exit status");
  flags.text("user=USER", &options.user, "user to run the executor as");
  flags.rest("command", &options.argv, "the executor");
  if (const auto code = flags.parse(arguments)) {
    return *code;
  }
  options.environment = own_environment();
  options.image = executor::image_from_environment(options.environment);
  options.image.listen_for_terminal = machine::listen_for_terminal;
  if (!options.image.bundle.empty()) {
    ::prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);  // as above
  } else if (options.argv.empty() || options.state_directory.empty()) {
    stdio::println(stderr, "synod shim: expected --state_directory=DIR -- COMMAND");
    return exit_usage;
  }
  const std::string sandbox = options.state_directory.substr(0, options.state_directory.rfind('/'));
  if (!resolv_conf.empty()) {
    add_task_account(options.user, sandbox, resolv_conf.substr(0, resolv_conf.rfind('/')));
  }
  machine::distrust_below(sandbox);
  options.output = executor::take_output_options(&options.environment);
  machine::Machine machine({});
  int code = exit_success;
  auto shim = std::make_unique<executor::Shim>(
      options, machine.main_lane(), machine.disk(), machine.processes(),
      [&](const ports::ExitStatus& status) {
        code = status.code ? *status.code : 128 + status.signal.value_or(0);
        machine.stop();
      });
  if (!barrier.wait()) {
    return exit_unwanted;
  }
  machine.main_lane().after(Duration(), [&shim] {
    if (const Status started = shim->start(); !started) {
      stdio::println(stderr, "synod shim: {}", started.error().message);
    }
  });
  machine.run();
  shim.reset();
  return code;
}

}  // namespace synod::cli
