#include "platform/machine/spawn.h"

#include <fcntl.h>
#include <grp.h>
#include <linux/filter.h>
#include <linux/sched.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <thread>

#include "platform/machine/posix/allocation_limit.h"
#include "platform/machine/posix/descriptor_limit.h"
#include "platform/machine/posix/proc.h"
#include "platform/machine/posix/terminal.h"
#include "platform/machine/posix/untrusted_paths.h"
#include "platform/machine/posix/user_number.h"

namespace synod::machine {
namespace {

// What the child tells the parent. Frozen within one build only: both sides are one program.
enum class Stage : std::int32_t {
  ready,
  session,
  cgroup,
  mounts,
  network,
  limit,
  user,
  directory,
  descriptor,
  exec,
  terminal,
  seccomp,
};

struct Report {
  Stage stage;
  std::int32_t number;  // errno
};

// Everything the child needs, as arrays that it can use without allocating.
struct Plan {
  std::vector<std::string> programs;  // candidates for exec, in order of PATH
  std::vector<std::string> environment;
  std::vector<const char*> program_pointers;
  std::vector<char*> argv_pointers;
  std::vector<char*> environment_pointers;
  // Where the child writes itself: `tasks` of cgroups v1, `cgroup.procs` of v2. In a v1 the latter
  // would take the kernel's lock on all forks, and wait 5 to 20 ms for it.
  std::vector<Descriptor> cgroups;
  std::vector<int> cgroup_numbers;
  Descriptor birthplace;  // the directory of a cgroup v2
  Descriptor mounts;      // the namespace to enter
  int network = -1;       // the same
  sock_fprog seccomp{};

  struct Slot {
    int target;
    int source;
  };
  std::vector<Slot> slots;  // sorted by target
  std::vector<Descriptor> ours;
  int target_max = 2;

  bool switch_user = false;
  uid_t user = 0;
  gid_t group = 0;
  std::vector<gid_t> groups;

  const char* directory = nullptr;
  Descriptor pinned_directory;  // in its place, where a task could swap it for a link
  const ports::ResourceLimit* limits = nullptr;
  std::size_t limits_count = 0;
  bool new_session = false;
  bool terminal = false;  // descriptor 0 shall control the session
  bool barrier = false;
  int barrier_read = -1;
  int report_write = -1;
};

Descriptor& network_of_children() {
  static Descriptor network;
  return network;
}

std::vector<sock_filter>& seccomp_of_children() {
  static std::vector<sock_filter> program;
  return program;
}

// --- in the child: async-signal-safe calls only

[[noreturn]] void child_fails(const Plan& plan, Stage stage) {
  const Report report{stage, errno};
  (void)!::write(plan.report_write, &report, sizeof(report));
  ::_exit(127);
}

// The system call itself: since glibc 2.41 the wrapper takes a lock for SIGABRT, which another
// thread or child may have held when we were forked.
void child_signals() {
  const std::uint64_t standard[4] = {};  // the kernel's struct sigaction: SIG_DFL, no flags
  for (int number = 1; number < NSIG; ++number) {
    ::syscall(SYS_rt_sigaction, number, standard, nullptr, NSIG / 8);  // fails for KILL and STOP
  }
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

void child_surroundings(const Plan& plan) {
  if (plan.new_session && ::setsid() < 0) {
    child_fails(plan, Stage::session);
  }
  for (const int cgroup : plan.cgroup_numbers) {
    if (::write(cgroup, "0", 1) != 1) {
      child_fails(plan, Stage::cgroup);
    }
  }
  if (plan.mounts.is_open() && ::syscall(SYS_setns, plan.mounts.get(), CLONE_NEWNS) != 0) {
    child_fails(plan, Stage::mounts);
  }
  if (plan.network >= 0 && ::syscall(SYS_setns, plan.network, CLONE_NEWNET) != 0) {
    child_fails(plan, Stage::network);
  }
  if (plan.pinned_directory.is_open() && ::fchdir(plan.pinned_directory.get()) != 0) {
    child_fails(plan, Stage::directory);
  }
  for (std::size_t i = 0; i < plan.limits_count; ++i) {
    const ports::ResourceLimit& limit = plan.limits[i];
    const rlimit value{limit.soft, limit.hard};
    if (::setrlimit(static_cast<__rlimit_resource_t>(limit.resource), &value) != 0) {
      child_fails(plan, Stage::limit);
    }
  }
  // A folder above may be closed to the user, as the home of root is: we lead the way there.
  const bool is_there = plan.directory != nullptr && ::chdir(plan.directory) == 0;
  // The system calls themselves: the library's wrappers would signal threads that are not here.
  if (plan.switch_user && (::syscall(SYS_setgroups, plan.groups.size(), plan.groups.data()) != 0 ||
                           ::syscall(SYS_setresgid, plan.group, plan.group, plan.group) != 0 ||
                           ::syscall(SYS_setresuid, plan.user, plan.user, plan.user) != 0)) {
    child_fails(plan, Stage::user);
  }
  if (plan.directory != nullptr && !is_there && ::chdir(plan.directory) != 0) {
    child_fails(plan, Stage::directory);
  }
}

// Lifts the two pipes above all targets, so that no dup2 below hits them.
void child_lift(Plan& plan) {
  const int report = ::fcntl(plan.report_write, F_DUPFD_CLOEXEC, plan.target_max + 1);
  if (report < 0) {
    child_fails(plan, Stage::descriptor);
  }
  plan.report_write = report;
  if (plan.barrier) {
    plan.barrier_read = ::fcntl(plan.barrier_read, F_DUPFD_CLOEXEC, plan.target_max + 1);
    if (plan.barrier_read < 0) {
      child_fails(plan, Stage::descriptor);
    }
  }
  for (Plan::Slot& slot : plan.slots) {
    slot.source = ::fcntl(slot.source, F_DUPFD_CLOEXEC, plan.target_max + 1);
    if (slot.source < 0) {
      child_fails(plan, Stage::descriptor);
    }
  }
}

void close_between(int first, int last) {
  if (first <= last) {
    ::syscall(SYS_close_range, static_cast<unsigned>(first), static_cast<unsigned>(last), 0U);
  }
}

// Afterwards the child has its listed descriptors and the two pipes, nothing else.
void child_descriptors(Plan& plan) {
  child_lift(plan);
  int next = 0;
  for (const Plan::Slot& slot : plan.slots) {
    close_between(next, slot.target - 1);
    if (::dup2(slot.source, slot.target) < 0) {
      child_fails(plan, Stage::descriptor);
    }
    next = slot.target + 1;
  }
  int low = plan.report_write;
  int high = plan.report_write;
  if (plan.barrier) {
    low = std::min(low, plan.barrier_read);
    high = std::max(high, plan.barrier_read);
  }
  close_between(next, low - 1);
  close_between(low + 1, high - 1);
  ::syscall(SYS_close_range, static_cast<unsigned>(high) + 1, ~0U, 0U);
  if (plan.terminal && ::ioctl(0, TIOCSCTTY, 0) != 0) {
    child_fails(plan, Stage::terminal);
  }
}

void child_barrier(const Plan& plan) {
  const Report ready{Stage::ready, 0};
  if (::write(plan.report_write, &ready, sizeof(ready)) != sizeof(ready)) {
    ::_exit(127);
  }
  char byte = 0;
  ssize_t got = 0;
  do {
    got = ::read(plan.barrier_read, &byte, 1);
  } while (got < 0 && errno == EINTR);
  if (got != 1) {
    ::_exit(127);  // the parent is gone, or wants us no more
  }
}

// Only once the descriptors are in place: moving them may need high numbers.
void child_descriptor_limit(const Plan& plan) {
  const auto soft = descriptor_limit_for_children();
  const bool is_given =
      std::any_of(plan.limits, plan.limits + plan.limits_count,
                  [](const ports::ResourceLimit& one) { return one.resource == RLIMIT_NOFILE; });
  rlimit limit{};
  if (soft && !is_given && ::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    limit.rlim_cur = std::min<rlim_t>(*soft, limit.rlim_max);
    ::setrlimit(RLIMIT_NOFILE, &limit);
  }
}

[[noreturn]] void child_main(Plan& plan) {
  child_signals();
  child_surroundings(plan);
  child_descriptors(plan);
  child_descriptor_limit(plan);
  if (plan.barrier) {
    child_barrier(plan);
  }
  if (plan.seccomp.len > 0 && (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
                               ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &plan.seccomp) != 0)) {
    child_fails(plan, Stage::seccomp);
  }
  int number = ENOENT;
  for (const char* program : plan.program_pointers) {
    ::execve(program, plan.argv_pointers.data(), plan.environment_pointers.data());
    if (errno != ENOENT && errno != ENOTDIR) {
      number = errno;
      if (errno != EACCES) {
        break;
      }
    }
  }
  errno = number;
  child_fails(plan, Stage::exec);
}

// --- in the parent

std::vector<std::string> candidates(const ports::ProcessSpec& spec) {
  const std::string& name = spec.argv[0];
  if (name.contains('/')) {
    return {name};
  }
  const auto found = spec.env.find("PATH");
  const std::string path = found == spec.env.end() ? "/usr/bin:/bin" : found->second;
  std::vector<std::string> result;
  std::size_t begin = 0;
  while (begin <= path.size()) {
    const std::size_t end = std::min(path.find(':', begin), path.size());
    const std::string directory = path.substr(begin, end - begin);
    result.push_back((directory.empty() ? "." : directory) + "/" + name);
    begin = end + 1;
  }
  return result;
}

// What login(1) would tell it. Of a user without a home the programs' own files go where it begins;
// a shell that refuses everybody is of no use to programs that start one.
void add_login(const passwd& user, const std::string& directory,
               std::map<std::string, std::string>& env) {
  struct stat home {};
  const bool has_home = ::stat(user.pw_dir, &home) == 0 && S_ISDIR(home.st_mode);
  const std::string shell = user.pw_shell;
  env.emplace("HOME", has_home || directory.empty() ? user.pw_dir : directory);
  env.emplace("USER", user.pw_name);
  env.emplace("LOGNAME", user.pw_name);
  const bool refuses = shell.empty() || shell.ends_with("/nologin") || shell.ends_with("/false");
  env.emplace("SHELL", refuses ? "/bin/sh" : shell);
}

Status plan_user(const ports::ProcessSpec& spec, std::map<std::string, std::string>& env,
                 Plan& plan) {
  const std::string& name = spec.user;
  std::vector<char> buffer(16 << 10);
  passwd entry{};
  passwd* found = nullptr;
  if (name.empty()) {
    ::getpwuid_r(::geteuid(), &entry, buffer.data(), buffer.size(), &found);
    if (found != nullptr) {
      add_login(entry, spec.directory, env);
    }
    return {};
  }
  ::getpwnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found);
  if (found == nullptr) {
    const auto number = number_of_user(name);
    if (!number) {
      return Error{ErrorCode::not_found, "no such user: " + name};
    }
    plan.user = plan.group = *number;
    plan.groups = {*number};
    plan.switch_user = *number != ::geteuid();
    if (spec.is_login) {
      env.emplace("HOME", spec.directory.empty() ? "/" : spec.directory);
      env.emplace("USER", name);
      env.emplace("LOGNAME", name);
      env.emplace("SHELL", "/bin/sh");
    }
    return {};
  }
  if (spec.is_login) {
    add_login(entry, spec.directory, env);
  }
  plan.user = entry.pw_uid;
  plan.group = entry.pw_gid;
  plan.switch_user = plan.user != ::geteuid();
  int count = 64;
  plan.groups.resize(static_cast<std::size_t>(count));
  if (::getgrouplist(name.c_str(), entry.pw_gid, plan.groups.data(), &count) < 0) {
    plan.groups.resize(static_cast<std::size_t>(count));
    ::getgrouplist(name.c_str(), entry.pw_gid, plan.groups.data(), &count);
  }
  plan.groups.resize(static_cast<std::size_t>(count));
  return {};
}

// To move a whole process the kernel stops all forks, and first waits for every processor: 5 to 20
// ms. The child has one thread, which v1 moves by itself for nothing; in a v2 it can be born.
Status plan_cgroup(const std::string& path, Plan& plan) {
  Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory.is_open()) {
    return last_error("cgroup " + path);
  }
  Descriptor entry(::openat(directory.get(), "tasks", O_WRONLY | O_CLOEXEC));
  if (!entry.is_open() && errno == ENOENT && !plan.birthplace.is_open()) {
    plan.birthplace = std::move(directory);
    return {};
  }
  if (!entry.is_open()) {
    return last_error("cgroup " + path);
  }
  plan.cgroup_numbers.push_back(entry.get());
  plan.cgroups.push_back(std::move(entry));
  return {};
}

// Opens what the child's descriptor shall be; a pipe's other end goes to `pipes`.
Result<Descriptor> open_source(const ports::Descriptor& wanted, std::map<int, Descriptor>& pipes) {
  using Kind = ports::Descriptor::Kind;
  if (wanted.kind == Kind::pipe_in || wanted.kind == Kind::pipe_out) {
    SYNOD_TRY_ASSIGN(Pipe pipe, make_pipe());
    const bool in = wanted.kind == Kind::pipe_in;
    // With room for much, its writer does not wait for our turn each 64 KiB. The kernel may refuse.
    constexpr int pipe_bytes = 1 << 20;
    if (!in) {
      (void)::fcntl(pipe.read_end.get(), F_SETPIPE_SZ, pipe_bytes);
    }
    pipes[wanted.number] = std::move(in ? pipe.write_end : pipe.read_end);
    return std::move(in ? pipe.read_end : pipe.write_end);
  }
  int fd = -1;
  switch (wanted.kind) {
    case Kind::null: fd = ::open("/dev/null", O_RDWR | O_CLOEXEC); break;
    case Kind::read_file: return open_path(wanted.path, O_RDONLY);
    case Kind::append_file: return open_path(wanted.path, O_WRONLY | O_APPEND | O_CREAT, 0644);
    default: fd = ::fcntl(wanted.number, F_DUPFD_CLOEXEC, 3); break;
  }
  if (fd < 0) {
    return last_error(wanted.path.empty() ? "descriptor " + std::to_string(wanted.number)
                                          : "open " + wanted.path);
  }
  return Descriptor(fd);
}

Status plan_terminal(const ports::ProcessSpec& spec, Plan& plan, SpawnedProcess& process) {
  SYNOD_TRY_ASSIGN(Terminal made, open_terminal(*spec.terminal));
  // Programs that open it by its name do so as their user.
  if (plan.switch_user && ::fchown(made.theirs.get(), plan.user, static_cast<gid_t>(-1)) != 0) {
    return last_error("owner of the terminal");
  }
  process.terminal = Descriptor(::fcntl(made.ours.get(), F_DUPFD_CLOEXEC, 3));
  if (!process.terminal.is_open()) {
    return last_error("terminal");
  }
  process.pipes[0] = std::move(made.ours);
  for (const int number : {0, 1, 2}) {
    plan.slots.push_back({number, made.theirs.get()});
  }
  plan.ours.push_back(std::move(made.theirs));
  plan.terminal = true;
  return {};
}

Status plan_descriptors(const ports::ProcessSpec& spec, Plan& plan, SpawnedProcess& process) {
  if (spec.terminal) {
    SYNOD_TRY(plan_terminal(spec, plan, process));
  }
  std::map<int, ports::Descriptor> wanted;
  for (const int number : {0, 1, 2}) {
    wanted[number] = ports::Descriptor{number, ports::Descriptor::Kind::null, ""};
  }
  for (const ports::Descriptor& descriptor : spec.descriptors) {
    if (descriptor.number == allocation_limit_descriptor) {
      continue;
    }
    if (descriptor.number < 0 || descriptor.number > 1000) {
      return Error{ErrorCode::invalid_argument, "descriptor number out of range"};
    }
    wanted[descriptor.number] = descriptor;
  }
  for (const auto& [number, descriptor] : wanted) {
    if (plan.terminal && number <= 2) {
      continue;
    }
    SYNOD_TRY_ASSIGN(Descriptor source, open_source(descriptor, process.pipes));
    // As above: /dev/stdout leads to it.
    using Kind = ports::Descriptor::Kind;
    const bool is_pipe = descriptor.kind == Kind::pipe_in || descriptor.kind == Kind::pipe_out;
    if (is_pipe && plan.switch_user &&
        ::fchown(source.get(), plan.user, static_cast<gid_t>(-1)) != 0) {
      return last_error("owner of a pipe");
    }
    plan.slots.push_back({number, source.get()});
    plan.ours.push_back(std::move(source));
    plan.target_max = std::max(plan.target_max, number);
  }
  return {};
}

Status prepare(const ports::ProcessSpec& spec, Plan& plan, SpawnedProcess& process) {
  if (spec.argv.empty() || spec.argv[0].empty()) {
    return Error{ErrorCode::invalid_argument, "no program to start"};
  }
  process.program = spec.argv[0];
  plan.programs = candidates(spec);
  auto env = spec.env;
  if (!spec.user.empty() || spec.is_login) {
    SYNOD_TRY(plan_user(spec, env, plan));
  }
  for (const auto& [name, value] : env) {
    plan.environment.push_back(name + "=" + value);
  }
  const bool waits_itself = spec.barrier && spec.barrier_at > 0;
  if (waits_itself) {
    plan.environment.push_back(std::string(ports::barrier_variable) + "=" +
                               std::to_string(spec.barrier_at));
  }
  for (const std::string& program : plan.programs) {
    plan.program_pointers.push_back(program.c_str());
  }
  for (const std::string& argument : spec.argv) {
    plan.argv_pointers.push_back(const_cast<char*>(argument.c_str()));
  }
  plan.argv_pointers.push_back(nullptr);
  for (std::string& assignment : plan.environment) {
    plan.environment_pointers.push_back(assignment.data());
  }
  plan.environment_pointers.push_back(nullptr);
  for (const std::string& cgroup : spec.cgroups) {
    SYNOD_TRY(plan_cgroup(cgroup, plan));
  }
  if (spec.mounts_of != 0) {
    const std::string path = "/proc/" + std::to_string(spec.mounts_of) + "/ns/mnt";
    plan.mounts = Descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!plan.mounts.is_open()) {
      return last_error(path);
    }
  }
  SYNOD_TRY(plan_descriptors(spec, plan, process));
  plan.network = network_of_children().get();
  plan.seccomp = {static_cast<unsigned short>(seccomp_of_children().size()),
                  seccomp_of_children().data()};
  // A descriptor would lead back out of other mounts; only a sandbox itself is entered there.
  if (spec.mounts_of == 0 && is_untrusted(spec.directory)) {
    SYNOD_TRY_ASSIGN(plan.pinned_directory, open_path(spec.directory, O_PATH | O_DIRECTORY));
  } else if (!spec.directory.empty()) {
    plan.directory = spec.directory.c_str();
  }
  plan.limits = spec.limits.data();
  plan.limits_count = spec.limits.size();
  plan.new_session = spec.new_session || plan.terminal;
  plan.barrier = spec.barrier && !waits_itself;
  return {};
}

const char* name_of(Stage stage) {
  switch (stage) {
    case Stage::ready: return "ready";
    case Stage::session: return "new session";
    case Stage::cgroup: return "enter cgroup";
    case Stage::mounts: return "enter the mounts of another process";
    case Stage::network: return "enter the network namespace";
    case Stage::seccomp: return "apply the seccomp profile";
    case Stage::limit: return "resource limit";
    case Stage::user: return "switch user";
    case Stage::directory: return "working directory";
    case Stage::descriptor: return "descriptors";
    case Stage::exec: return "exec";
    case Stage::terminal: return "terminal";
  }
  return "start";
}

// Success at end of file (the exec closed the pipe) or on Ready.
Status await_report(SpawnedProcess& process) {
  Report report{};
  ssize_t got = 0;
  do {
    got = ::read(process.report.get(), &report, sizeof(report));
  } while (got < 0 && errno == EINTR);
  if (got == sizeof(report) && report.stage == Stage::ready) {
    return {};
  }
  process.report.reset();
  if (got == 0) {
    return {};
  }
  if (got != sizeof(report)) {
    return Error{ErrorCode::io,
                 "start " + process.program + ": no response from the child process"};
  }
  return error_of(report.number,
                  std::string("start ") + process.program + ": " + name_of(report.stage));
}

void reap(const SpawnedProcess& process) {
  int status = 0;
  while (::waitpid(static_cast<pid_t>(process.id.pid), &status, 0) < 0 && errno == EINTR) {
  }
}

// The same without clone3: of the older clone, which knows no cgroup to be born in. The child
// enters it as a whole process, at the price that plan_cgroup tells.
pid_t fork_child_by_clone(Plan& plan, std::uint64_t namespaces, int& pidfd) {
  if (plan.birthplace.is_open()) {
    Descriptor entry(::openat(plan.birthplace.get(), "cgroup.procs", O_WRONLY | O_CLOEXEC));
    if (!entry.is_open()) {
      return -1;
    }
    plan.cgroup_numbers.push_back(entry.get());
    plan.cgroups.push_back(std::move(entry));
  }
  // No stack: the child goes on with a copy of ours. The last two are not asked for by the flags,
  // so that their order, which differs between processors, does not matter.
  return static_cast<pid_t>(
      ::syscall(SYS_clone, namespaces | CLONE_PIDFD | SIGCHLD, nullptr, &pidfd, nullptr, nullptr));
}

#if defined(__x86_64__) && !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
// As vfork: no page tables are copied, and no page faults afterwards. The C library has no wrapper
// of clone3, and the child, on a stack of its own, cannot return from syscall().
pid_t clone_sharing_memory(clone_args arguments, Plan& plan) {
  alignas(16) char stack[64 << 10];
  arguments.flags |= CLONE_VM | CLONE_VFORK;
  arguments.stack = reinterpret_cast<std::uintptr_t>(stack);
  arguments.stack_size = sizeof(stack);
  long result = SYS_clone3;
  asm volatile(
      "syscall; test %%rax, %%rax; jnz 1f\n"
      "xor %%ebp, %%ebp; mov %[plan], %%rdi; call *%[main]\n"
      "1:"
      : "+a"(result)
      : "D"(&arguments), "S"(sizeof(arguments)), [plan] "d"(&plan), [main] "b"(&child_main)
      : "rcx", "r11", "cc", "memory");
  return result < 0 ? -1 : static_cast<pid_t>(result);
}
#else
pid_t clone_sharing_memory(const clone_args& /*arguments*/, Plan& /*plan*/) { return -1; }
#endif

// Not one that waits for us before its exec. Nor one that another user could trace, or that a
// filter could kill with a core dump: it would have our memory.
bool may_share_memory(const Plan& plan, std::uint64_t namespaces) {
  return !plan.barrier && !plan.switch_user && namespaces == 0 && !plan.mounts.is_open() &&
         plan.seccomp.len == 0;
}

// fork with a pidfd and namespaces. Signals are blocked until the child has reset its handlers.
pid_t fork_child(Plan& plan, std::uint64_t namespaces, int& pidfd) {
  clone_args arguments{};
  arguments.flags = namespaces | CLONE_PIDFD;
  arguments.pidfd = reinterpret_cast<std::uintptr_t>(&pidfd);
  arguments.exit_signal = SIGCHLD;
  if (plan.birthplace.is_open()) {
    arguments.flags |= CLONE_INTO_CGROUP;
    arguments.cgroup = static_cast<std::uint64_t>(plan.birthplace.get());
  }
  if (may_share_memory(plan, namespaces)) {
    if (const pid_t pid = clone_sharing_memory(arguments, plan); pid > 0) {
      return pid;
    }
  }
  const auto pid = static_cast<pid_t>(::syscall(SYS_clone3, &arguments, sizeof(arguments)));
  // Refused by filters that cannot look into its arguments, as Docker's, and by those older than
  // it.
  if (pid < 0 && (errno == ENOSYS || errno == EPERM)) {
    return fork_child_by_clone(plan, namespaces, pidfd);
  }
  return pid;
}

Result<SpawnedProcess> spawn_from_this_thread(const ports::ProcessSpec& spec) {
  Plan plan;
  SpawnedProcess process;
  SYNOD_TRY(prepare(spec, plan, process));
  SYNOD_TRY_ASSIGN(Pipe report, make_pipe());
  SYNOD_TRY_ASSIGN(Pipe barrier, make_pipe());
  plan.report_write = report.write_end.get();
  plan.barrier_read = barrier.read_end.get();
  if (spec.barrier && !plan.barrier) {
    plan.slots.push_back({spec.barrier_at, barrier.read_end.get()});
    std::sort(plan.slots.begin(), plan.slots.end(),
              [](const Plan::Slot& a, const Plan::Slot& b) { return a.target < b.target; });
    plan.target_max = std::max(plan.target_max, spec.barrier_at);
  }

  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  int pidfd = -1;
  const pid_t pid = fork_child(plan, spec.namespaces, pidfd);
  const int fork_errno = errno;
  if (pid == 0) {
    child_main(plan);
  }
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (pid < 0) {
    return error_of(fork_errno,
                    "start " + process.program +
                        (plan.birthplace.is_open() ? ": fork into its cgroup" : ": fork"));
  }
  process.pidfd = Descriptor(pidfd);
  process.id.pid = pid;
  const auto stat = stat_of(pid);  // the child cannot vanish before we reap it
  process.id.start_time = stat ? stat->start_time : 0;
  process.report = std::move(report.read_end);
  report.write_end.reset();
  if (spec.barrier) {
    process.barrier = std::move(barrier.write_end);
  }
  if (Status begun = await_report(process); !begun) {
    reap(process);
    return std::move(begun).error();
  }
  return process;
}

}  // namespace

Status spawn_in_network(const std::string& file) {
  SYNOD_TRY_ASSIGN(network_of_children(), open_path(file, O_RDONLY));
  return {};
}

void spawn_with_seccomp(Bytes program) {
  std::vector<sock_filter>& filter = seccomp_of_children();
  filter.resize(program.size() / sizeof(sock_filter));
  std::memcpy(filter.data(), program.data(), filter.size() * sizeof(sock_filter));
}

Result<SpawnedProcess> spawn_process(const ports::ProcessSpec& spec) {
  const auto limit =
      std::ranges::find(spec.descriptors, allocation_limit_descriptor, &ports::Descriptor::number);
  if (limit == spec.descriptors.end()) {
    return spawn_from_this_thread(spec);
  }
  // A thread never loses the limit. Where the kernel lacks it, the process runs all the same.
  std::optional<Result<SpawnedProcess>> spawned;
  std::thread([&] {
    static_cast<void>(limit_allocations(limit->path));
    spawned.emplace(spawn_from_this_thread(spec));
  }).join();
  return *std::move(spawned);
}

Status release_process(SpawnedProcess& process) {
  if (!process.barrier.is_open()) {
    return {};
  }
  const char byte = 1;
  const bool written = ::write(process.barrier.get(), &byte, 1) == 1;
  process.barrier.reset();
  if (!process.report.is_open()) {
    return {};  // it was executed long ago; if it has ended since, that is told by its end
  }
  return written ? await_report(process) : Status(last_error("start " + process.program));
}

}  // namespace synod::machine
