// Internal commands that an agent runs beside a task (containerizer/debugging).
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/bpf.h>
#include <netdb.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <thread>

#include "orchestration/containerizer/cgroups.h"
#include "orchestration/containerizer/debugging/config.h"
#include "platform/machine/console.h"
#include "platform/machine/posix/descriptor.h"
#include "platform/machine/posix/proc.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

// Not open if it has failed.
machine::Descriptor connect_to_port(const std::string& host, const std::string& port) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), port.c_str(), &wanted, &found) != 0) {
    return {};
  }
  machine::Descriptor socket(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (socket.is_open() && ::connect(socket.get(), found->ai_addr, found->ai_addrlen) != 0) {
    socket.reset();
  }
  ::freeaddrinfo(found);
  return socket;
}

void copy_until_end(int from, int to) {
  std::array<char, 64 << 10> buffer{};
  while (true) {
    const ssize_t size = ::read(from, buffer.data(), buffer.size());
    if (size <= 0 ||
        !machine::Console::write(to, {buffer.data(), static_cast<std::size_t>(size)})) {
      return;
    }
  }
}

machine::Descriptor open_cgroup(const std::string& directory) {
  return machine::Descriptor(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

bool write_to_cgroup(const std::string& file, const std::string& text) {
  return static_cast<bool>(std::ofstream(file) << text << std::flush);
}

int call_bpf(bpf_cmd command, bpf_attr& arguments) {
  return static_cast<int>(::syscall(SYS_bpf, command, &arguments, sizeof arguments));
}

// The ids of the programs that decide which devices its processes may open.
Result<std::vector<std::uint32_t>> device_filters(const machine::Descriptor& cgroup) {
  std::vector<std::uint32_t> ids(64);  // the kernel's limit
  bpf_attr query{};
  query.query.target_fd = static_cast<std::uint32_t>(cgroup.get());
  query.query.attach_type = BPF_CGROUP_DEVICE;
  query.query.prog_ids = reinterpret_cast<std::uintptr_t>(ids.data());
  query.query.prog_cnt = static_cast<std::uint32_t>(ids.size());
  if (call_bpf(BPF_PROG_QUERY, query) != 0) {
    return machine::last_error("the container's device filter");
  }
  ids.resize(query.query.prog_cnt);
  return ids;
}

// Under cgroups v2, who leaves a container's group would also leave these two of its limits.
Status copy_confinement(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (const auto processes = machine::read_kernel_file(from / "pids.max");
      processes && !(write_to_cgroup(to.parent_path() / "cgroup.subtree_control", "+pids") &&
                     write_to_cgroup(to / "pids.max", *processes))) {
    return machine::last_error("the container's limit of processes");
  }
  const machine::Descriptor target = open_cgroup(to);
  SYNOD_TRY_ASSIGN(const auto needed, device_filters(open_cgroup(from)));
  SYNOD_TRY_ASSIGN(const auto present, device_filters(target));
  for (const std::uint32_t id : needed) {
    if (std::ranges::contains(present, id)) {
      continue;
    }
    bpf_attr find{};
    find.prog_id = id;
    const machine::Descriptor program(call_bpf(BPF_PROG_GET_FD_BY_ID, find));
    bpf_attr attach{};
    attach.target_fd = static_cast<std::uint32_t>(target.get());
    attach.attach_bpf_fd = static_cast<std::uint32_t>(program.get());
    attach.attach_type = BPF_CGROUP_DEVICE;
    attach.attach_flags = BPF_F_ALLOW_MULTI;
    if (!program.is_open() || call_bpf(BPF_PROG_ATTACH, attach) != 0) {
      return machine::last_error("the container's device filter");
    }
  }
  return {};
}

// Until the command has arrived, and it has left with all that it has forked meanwhile.
void move_processes(const std::string& from, const std::string& to, pid_t runtime) {
  for (bool has_moved = false; ::getppid() == runtime;) {
    const auto pids = containerizer::parse_process_list(
        machine::read_kernel_file(from + "/cgroup.procs").value_or(""));
    if (pids.empty() && has_moved) {
      return;
    }
    for (const std::int64_t pid : pids) {
      if (!write_to_cgroup(to + "/cgroup.procs", std::to_string(pid)) && errno != ESRCH) {
        return;
      }
      has_moved = true;
    }
    ::usleep(1000);
  }
}

}  // namespace

// FROM TO RUNTIME...: becomes the runtime, which starts a command in the cgroup FROM, below the
// container's. A child moves that command to the cgroup TO.
int move_command_main(const std::vector<std::string>& arguments) {
  constexpr int exit_not_started = 125;
  if (arguments.size() < 3) {
    return exit_usage;
  }
  const std::filesystem::path from = arguments[0];
  ::mkdir(from.c_str(), 0755);
  // One at a time, so that what arrives is this command. The child inherits the lock. Without the
  // cgroup the container has ended, which the runtime reports.
  if (const machine::Descriptor lock = open_cgroup(from); ::flock(lock.get(), LOCK_EX) == 0) {
    const bool is_v2 = ::faccessat(lock.get(), "cgroup.controllers", F_OK, 0) == 0;
    if (const Status copied = is_v2 ? copy_confinement(from.parent_path(), arguments[1]) : Status();
        !copied) {
      fail("exec", copied.error());
      return exit_not_started;
    }
    if (const pid_t runtime = ::getpid(); ::fork() == 0) {
      ::close_range(STDIN_FILENO, STDERR_FILENO, 0);
      move_processes(from, arguments[1], runtime);
      ::_exit(exit_success);
    }
  }
  std::vector<std::string> words(arguments.begin() + 2, arguments.end());
  std::vector<char*> argv(words.size() + 1, nullptr);
  std::ranges::transform(words, argv.begin(), [](std::string& word) { return word.data(); });
  std::signal(SIGPIPE, SIG_DFL);
  ::execvp(argv[0], argv.data());
  fail("exec", machine::last_error(words[0]));
  return exit_not_started;
}

// PORT ADDRESS...: the first address that accepts. Without any, it only shows that it can run.
int connect_port_main(const std::vector<std::string>& arguments) {
  if (arguments.size() < 2) {
    return arguments.empty() ? exit_usage : exit_success;
  }
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    if (const machine::Descriptor socket = connect_to_port(arguments[i], arguments[0]);
        socket.is_open()) {
      std::thread([to = socket.get()] {
        copy_until_end(STDIN_FILENO, to);
        ::shutdown(to, SHUT_WR);
      }).detach();
      copy_until_end(socket.get(), STDOUT_FILENO);
      ::_exit(exit_success);  // the other thread may still wait for input
    }
  }
  stdio::println(stderr, "the task accepts no connection on port {}", arguments[0]);
  return exit_failed;
}

// BUNDLE PID CGROUP tty|pipes NAME=VALUE... -- COMMAND...
int debug_config_main(const std::vector<std::string>& arguments) {
  const auto dashes = std::ranges::find(arguments, "--");
  if (dashes == arguments.end() || dashes - arguments.begin() < 4) {
    return exit_usage;
  }
  const auto text = read_content(arguments[0] + "/config.json");
  const auto target = text ? json::parse(*text) : text.error();
  if (!target) {
    return fail("debug", target.error());
  }
  stdio::println(
      "{}", json::to_string(containerizer::debug_config(*target, {arguments[1],
                                                                  arguments[2],
                                                                  arguments[3] == "tty",
                                                                  {arguments.begin() + 4, dashes},
                                                                  {dashes + 1, arguments.end()}})));
  return exit_success;
}

}  // namespace synod::cli
