#include "orchestration/containerizer/seccomp/profiles.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <string_view>

namespace synod::containerizer {

namespace {

using Json = json::Value;

// Names for 32-bit programs are among them; a runtime skips those that its machine does not have.
constexpr std::array<std::string_view, 11> calls_of_everybody = {
    // open files
    "open openat openat2 creat close close_range dup dup2 dup3 fcntl fcntl64 ioctl flock lseek "
    "_llseek read readv pread64 preadv preadv2 write writev pwrite64 pwritev pwritev2 sendfile "
    "sendfile64 splice tee vmsplice copy_file_range pipe pipe2 fallocate truncate truncate64 "
    "ftruncate ftruncate64 fadvise64 fadvise64_64 arm_fadvise64_64 readahead cachestat sync syncfs "
    "fsync fdatasync sync_file_range sync_file_range2 arm_sync_file_range",
    // names and attributes of files
    "stat stat64 lstat lstat64 fstat fstat64 fstatat64 newfstatat statx statfs statfs64 fstatfs "
    "fstatfs64 statmount listmount access faccessat faccessat2 getdents getdents64 getcwd chdir "
    "fchdir mkdir mkdirat rmdir mknod mknodat link linkat symlink symlinkat readlink readlinkat "
    "unlink unlinkat rename renameat renameat2 umask chmod fchmod fchmodat fchmodat2 chown chown32 "
    "fchown fchown32 lchown lchown32 fchownat utime utimes utimensat utimensat_time64 futimesat "
    "name_to_handle_at getxattr lgetxattr fgetxattr getxattrat setxattr lsetxattr fsetxattr "
    "setxattrat listxattr llistxattr flistxattr listxattrat removexattr lremovexattr fremovexattr "
    "removexattrat",
    // waiting for events
    "select _newselect pselect6 pselect6_time64 poll ppoll ppoll_time64 epoll_create epoll_create1 "
    "epoll_ctl epoll_wait epoll_pwait epoll_pwait2 eventfd eventfd2 inotify_init inotify_init1 "
    "inotify_add_watch inotify_rm_watch fanotify_mark io_setup io_destroy io_submit io_cancel "
    "io_getevents io_pgetevents io_pgetevents_time64",
    // memory
    "brk mmap mmap2 munmap mremap mprotect madvise mincore msync remap_file_pages mlock mlock2 "
    "munlock mlockall munlockall mseal membarrier memfd_create memfd_secret map_shadow_stack "
    "pkey_alloc pkey_free pkey_mprotect",
    // processes and threads; the kernel checks whom one may trace
    "fork vfork execve execveat exit exit_group wait4 waitid waitpid getpid getppid gettid getpgid "
    "getpgrp setpgid getsid setsid pidfd_open process_mrelease prctl arch_prctl set_tid_address "
    "set_thread_area get_thread_area set_robust_list get_robust_list rseq futex futex_time64 "
    "futex_waitv futex_wait futex_wake futex_requeue ptrace process_vm_readv process_vm_writev "
    "modify_ldt set_tls breakpoint cacheflush uretprobe",
    // scheduling and limits
    "sched_yield sched_getaffinity sched_setaffinity sched_getattr sched_setattr sched_getparam "
    "sched_setparam sched_getscheduler sched_setscheduler sched_get_priority_max "
    "sched_get_priority_min sched_rr_get_interval sched_rr_get_interval_time64 getpriority "
    "setpriority ioprio_get ioprio_set getcpu getrlimit ugetrlimit setrlimit prlimit64 getrusage",
    // credentials, and restricting oneself further
    "getuid getuid32 geteuid geteuid32 getresuid getresuid32 setuid setuid32 setreuid setreuid32 "
    "setresuid setresuid32 setfsuid setfsuid32 getgid getgid32 getegid getegid32 getresgid "
    "getresgid32 setgid setgid32 setregid setregid32 setresgid setresgid32 setfsgid setfsgid32 "
    "getgroups getgroups32 setgroups setgroups32 capget capset seccomp landlock_create_ruleset "
    "landlock_add_rule landlock_restrict_self",
    // signals
    "kill tkill tgkill pidfd_send_signal pause alarm restart_syscall sigaltstack signal sigaction "
    "sigprocmask sigpending sigsuspend sigreturn signalfd signalfd4 rt_sigaction rt_sigprocmask "
    "rt_sigpending rt_sigsuspend rt_sigreturn rt_sigqueueinfo rt_tgsigqueueinfo rt_sigtimedwait "
    "rt_sigtimedwait_time64",
    // time, and facts of the machine; adjtimex only reads without SYS_TIME
    "time times gettimeofday nanosleep clock_gettime clock_gettime64 clock_getres "
    "clock_getres_time64 clock_nanosleep clock_nanosleep_time64 adjtimex clock_adjtime "
    "clock_adjtime64 getitimer setitimer timer_create timer_delete timer_getoverrun timer_gettime "
    "timer_gettime64 timer_settime timer_settime64 timerfd_create timerfd_gettime "
    "timerfd_gettime64 timerfd_settime timerfd_settime64 uname sysinfo getrandom",
    // sockets
    "socketcall socketpair bind listen accept accept4 connect shutdown getsockname getpeername "
    "getsockopt setsockopt send sendto sendmsg sendmmsg recv recvfrom recvmsg recvmmsg "
    "recvmmsg_time64",
    // System V and POSIX IPC
    "ipc shmget shmat shmdt shmctl semget semop semtimedop semtimedop_time64 semctl msgget msgsnd "
    "msgrcv msgctl mq_open mq_unlink mq_notify mq_getsetattr mq_timedsend mq_timedsend_time64 "
    "mq_timedreceive mq_timedreceive_time64"};

struct CallsOfCapability {
  std::string_view capability;
  std::string_view calls;
};

constexpr std::array<CallsOfCapability, 14> calls_of_capabilities = {{
    {"CAP_SYS_ADMIN",
     "clone clone3 unshare setns mount umount umount2 mount_setattr move_mount open_tree fsopen "
     "fsconfig fsmount fspick sethostname setdomainname quotactl quotactl_fd fanotify_init bpf "
     "perf_event_open syslog"},
    {"CAP_SYS_CHROOT", "chroot"},
    {"CAP_DAC_READ_SEARCH", "open_by_handle_at"},
    {"CAP_SYS_PTRACE", "kcmp pidfd_getfd process_madvise"},
    {"CAP_SYS_NICE", "get_mempolicy set_mempolicy set_mempolicy_home_node mbind"},
    {"CAP_SYS_TIME", "settimeofday stime clock_settime clock_settime64"},
    {"CAP_SYS_MODULE", "init_module finit_module delete_module"},
    {"CAP_SYS_RAWIO", "iopl ioperm"},
    {"CAP_SYS_PACCT", "acct"},
    {"CAP_SYS_BOOT", "reboot"},
    {"CAP_SYS_TTY_CONFIG", "vhangup"},
    {"CAP_SYSLOG", "syslog"},
    {"CAP_BPF", "bpf"},
    {"CAP_PERFMON", "perf_event_open"},
}};

// The kernel's numbers, the same on amd64 and arm64.
constexpr std::uint32_t errno_not_permitted = 1;
constexpr std::uint32_t errno_no_such_call = 38;
constexpr std::uint32_t clone_namespace_flags = 0x7e020000;
constexpr std::uint32_t family_vsock = 40;  // leads to the hypervisor, past network namespaces
// Plain Linux, 32-bit, the old version number, both of these, and the query.
constexpr std::array<std::uint32_t, 5> harmless_personalities = {0, 0x8, 0x20000, 0x20008,
                                                                 0xffffffff};

Json rule_for(std::string_view calls, const char* action = "SCMP_ACT_ALLOW") {
  Json names = Json::array();
  while (!calls.empty()) {
    const std::size_t end = std::min(calls.find(' '), calls.size());
    names.push(std::string(calls.substr(0, end)));
    calls.remove_prefix(std::min(end + 1, calls.size()));
  }
  return Json::object({{"names", names}, {"action", action}});
}

// If its first argument compares so. Of SCMP_CMP_MASKED_EQ `value` is the mask, the result 0.
Json rule_if(const char* call, const char* comparison, std::uint32_t value) {
  const Json condition = Json::object({{"index", 0}, {"value", value}, {"op", comparison}});
  return rule_for(call).set("args", Json::array().push(condition));
}

Json architectures() {
#if defined(__aarch64__)
  return Json::array().push("SCMP_ARCH_AARCH64").push("SCMP_ARCH_ARM");
#elif defined(__x86_64__)
  return Json::array().push("SCMP_ARCH_X86_64").push("SCMP_ARCH_X86");
#else
  return Json::array();  // the machine's own
#endif
}

// As Go and libseccomp name it.
#if defined(__aarch64__)
constexpr std::string_view own_architectures[] = {"arm64", "aarch64"};
#else
constexpr std::string_view own_architectures[] = {"amd64", "x86_64"};
#endif

std::pair<int, int> kernel_version(std::string_view release) {
  std::pair<int, int> version;
  const char* end = release.data() + release.size();
  const char* dot =
      std::from_chars(release.data(), release.data() + release.size(), version.first).ptr;
  std::from_chars(dot == end ? end : dot + 1, end, version.second);
  return version;
}

// All of `includes` must hold, and nothing of `excludes`.
bool entry_applies(const Json& entry, const std::vector<std::string>& capabilities,
                   const std::string& kernel) {
  const auto has = [&capabilities](const Json& name) {
    return std::ranges::contains(capabilities, name.as_string());
  };
  const auto is_own = [](const Json& name) {
    return std::ranges::contains(own_architectures, name.as_string());
  };
  const auto is_reached = [&kernel](const Json& least) {
    return kernel.empty() || kernel_version(kernel) >= kernel_version(least.as_string());
  };
  const Json& in = entry["includes"];
  const Json& out = entry["excludes"];
  return std::ranges::all_of(in["caps"].items(), has) &&
         (in["arches"].items().empty() || std::ranges::any_of(in["arches"].items(), is_own)) &&
         is_reached(in["minKernel"]) && std::ranges::none_of(out["caps"].items(), has) &&
         std::ranges::none_of(out["arches"].items(), is_own) &&
         (out["minKernel"].is_null() || !is_reached(out["minKernel"]));
}

}  // namespace

Result<Json> named_seccomp_profile(const std::string& profile,
                                   const std::vector<std::string>& capabilities,
                                   const std::string& kernel) {
  SYNOD_TRY_ASSIGN(const Json given, json::parse(profile));
  if (!given["defaultAction"].is_string()) {
    return Error{ErrorCode::invalid_argument, "a seccomp profile needs a defaultAction"};
  }
  Json rules = Json::array();
  for (const Json& entry : given["syscalls"].items()) {
    const Json names =
        entry["name"].is_string() ? Json::array().push(entry["name"]) : entry["names"];
    if (names.items().empty() || !entry["action"].is_string()) {
      return Error{ErrorCode::invalid_argument, "an entry of syscalls needs names and an action"};
    }
    Json rule = Json::object({{"names", names}, {"action", entry["action"]}});
    for (const char* name : {"errnoRet", "args"}) {
      if (const Json* value = entry.find(name)) {
        rule.set(name, *value);
      }
    }
    if (entry_applies(entry, capabilities, kernel)) {
      rules.push(std::move(rule));
    }
  }
  // Without a list, calls by the machine's 32-bit interface are fatal.
  const bool has_list = given.find("archMap") != nullptr || given.find("architectures") != nullptr;
  return Json::object({{"defaultAction", given["defaultAction"]},
                       {"defaultErrnoRet", given["defaultErrnoRet"].as_int(errno_not_permitted)},
                       {"architectures", has_list ? architectures() : Json::array()},
                       {"syscalls", std::move(rules)}});
}

Json seccomp_profile(const std::vector<std::string>& capabilities) {
  const auto has = [&capabilities](std::string_view name) {
    return std::ranges::contains(capabilities, name);
  };
  Json rules = Json::array();
  for (const std::string_view calls : calls_of_everybody) {
    rules.push(rule_for(calls));
  }
  for (const CallsOfCapability& one : calls_of_capabilities) {
    if (has(one.capability)) {
      rules.push(rule_for(one.calls));
    }
  }
  // Not "other than": the filter compares 64 bits, and the kernel reads 32.
  rules.push(rule_if("socket", "SCMP_CMP_LT", family_vsock));
  for (std::uint32_t family = family_vsock + 1; family <= family_vsock + 5; ++family) {
    rules.push(rule_if("socket", "SCMP_CMP_EQ", family));
  }
  for (const std::uint32_t personality : harmless_personalities) {
    rules.push(rule_if("personality", "SCMP_CMP_EQ", personality));
  }
  if (!has("CAP_SYS_ADMIN")) {
    rules.push(rule_if("clone", "SCMP_CMP_MASKED_EQ", clone_namespace_flags));
    // A filter cannot read its flags. This error makes C libraries use clone.
    rules.push(rule_for("clone3", "SCMP_ACT_ERRNO").set("errnoRet", errno_no_such_call));
  }
  return Json::object({{"defaultAction", "SCMP_ACT_ERRNO"},
                       {"defaultErrnoRet", errno_not_permitted},
                       {"architectures", architectures()},
                       {"syscalls", rules}});
}

}  // namespace synod::containerizer
