#include "platform/machine/posix/allocation_limit.h"

#include <fcntl.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <future>
#include <optional>
#include <thread>

#include "platform/machine/posix/descriptor.h"

namespace synod::machine {
namespace {

#ifdef __x86_64__
constexpr std::uint32_t native_architecture = AUDIT_ARCH_X86_64;
constexpr std::uint32_t fallocate_of_32_bits = 324;
#else
constexpr std::uint32_t native_architecture = AUDIT_ARCH_AARCH64;
constexpr std::uint32_t fallocate_of_32_bits = 352;
#endif
constexpr std::uint32_t ioctl_of_32_bits = 54;
constexpr std::uint32_t x32_bit = 0x40000000;
constexpr std::uint32_t modes_that_add_no_blocks =
    FALLOC_FL_PUNCH_HOLE | FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE;
// SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV of Linux 5.19: a signal does not interrupt the caller.
constexpr unsigned long wait_killable_flag = 1UL << 5U;

// Refused outright: io_uring, whose requests no filter sees, and XFS's old preallocation requests,
// which work on every file system.
constexpr std::array<sock_filter, 23> allocation_filter = {{
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
    BPF_STMT(BPF_ALU | BPF_AND | BPF_K, ~x32_bit),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_io_uring_setup, 0, 1),  // one number everywhere
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, arch)),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, native_architecture, 0, 7),
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
    BPF_STMT(BPF_ALU | BPF_AND | BPF_K, ~x32_bit),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_ioctl, 7, 0),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fallocate, 0, 12),
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args[1])),
    BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, modes_that_add_no_blocks, 10, 0),
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
    // 13: a program of 32 bits
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ioctl_of_32_bits, 1, 0),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, fallocate_of_32_bits, 5, 6),
    // 16: an ioctl, without its size and direction
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args[1])),
    BPF_STMT(BPF_ALU | BPF_AND | BPF_K, 0xffff),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0x5828, 2, 0),  // FS_IOC_RESVSP
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0x582a, 1, 0),  // FS_IOC_RESVSP64
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0x5839, 0, 1),  // FS_IOC_ZERO_RANGE
    // 21
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EOPNOTSUPP),
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
}};

struct Allocation {
  pid_t thread = 0;
  int descriptor = -1;
  int mode = 0;
  std::int64_t offset = 0;
  std::int64_t length = 0;
};

struct FreeSpace {
  std::int64_t total = 0;
  std::int64_t free = 0;

  // A quarter of the disk guard's reserve stays.
  std::int64_t allocatable() const {
    return free - std::min(total / 10, std::int64_t{50} << 30U) / 4;
  }
};

FreeSpace free_space_of(const Descriptor& file) {
  struct statvfs facts {};
  if (::fstatvfs(file.get(), &facts) != 0) {
    return {};
  }
  return {static_cast<std::int64_t>(facts.f_blocks * facts.f_frsize),
          static_cast<std::int64_t>(facts.f_bavail * facts.f_frsize)};
}

// Not open unless it is the file that `facts` describes: a thread can have descriptors of its own.
Descriptor file_of_caller(const Allocation& call, const struct stat& facts) {
  const std::string directory = "/proc/" + std::to_string(call.thread);
  std::ifstream status(directory + "/status");
  pid_t process = 0;
  for (std::string line; process == 0 && std::getline(status, line);) {
    if (line.starts_with("Tgid:")) {
      process = static_cast<pid_t>(std::strtol(line.substr(5).c_str(), nullptr, 10));
    }
  }
  const Descriptor handle(static_cast<int>(::syscall(SYS_pidfd_open, process, 0)));
  Descriptor file(static_cast<int>(::syscall(SYS_pidfd_getfd, handle.get(), call.descriptor, 0)));
  struct stat got {};
  const bool is_same =
      ::fstat(file.get(), &got) == 0 && got.st_dev == facts.st_dev && got.st_ino == facts.st_ino;
  return is_same ? std::move(file) : Descriptor();
}

// An estimate: it is unknown where the blocks are.
std::int64_t new_bytes_of(const Allocation& call, const struct stat& file) {
  const std::int64_t end = std::max<std::int64_t>(call.offset + call.length, file.st_size);
  return std::clamp<std::int64_t>(end - file.st_blocks * 512, 0, call.length);
}

// No task can open that file. A holder that is frozen must not stop the others.
Descriptor lock_for_allocation(const std::string& path) {
  Descriptor file(::open((path + ".lock").c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600));
  for (int tries = 0; file.is_open() && tries < 5000 && ::flock(file.get(), LOCK_EX | LOCK_NB) != 0;
       ++tries) {
    ::usleep(2000);
  }
  return file;
}

// Without root's exemptions from quotas and from losing setuid bits. Returns an errno or 0.
int allocate_for_caller(const Descriptor& file, const Allocation& call) {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, 2> before{};
  ::syscall(SYS_capget, &header, before.data());
  auto fewer = before;
  fewer[0].effective = fewer[1].effective = 0;
  ::syscall(SYS_capset, &header, fewer.data());
  const int error = ::fallocate(file.get(), call.mode, call.offset, call.length) == 0 ? 0 : errno;
  ::syscall(SYS_capset, &header, before.data());
  return error;
}

// In pieces that fit, in case the estimate is too low.
int allocate_what_fits(const Descriptor& file, Allocation rest) {
  while (rest.length > 0) {
    Allocation piece = rest;
    piece.length = std::min(rest.length, free_space_of(file).allocatable());
    if (piece.length < std::min<std::int64_t>(rest.length, 1 << 20)) {
      return EOPNOTSUPP;
    }
    if (const int error = allocate_for_caller(file, piece); error != 0) {
      return error;
    }
    rest.offset += piece.length;
    rest.length -= piece.length;
  }
  return 0;
}

bool exceeds_file_size_limit(const Allocation& call) {
  rlimit limit{};
  return ::prlimit(call.thread, RLIMIT_FSIZE, nullptr, &limit) == 0 &&
         static_cast<rlim_t>(call.offset + call.length) > limit.rlim_cur;
}

// An errno or 0; nullopt leaves the call to the kernel. We allocate ourselves, because only then do
// we know when the space is taken, and that the descriptor has not been swapped.
std::optional<int> answer_allocation(int listener, seccomp_notif& notice, const std::string& path) {
  const auto& words = notice.data.args;
  const Allocation call{static_cast<pid_t>(notice.pid), static_cast<int>(words[0]),
                        static_cast<int>(words[1]), static_cast<std::int64_t>(words[2]),
                        static_cast<std::int64_t>(words[3])};
  if (call.offset < 0 || call.length <= 0 || call.length > INT64_MAX - call.offset) {
    return std::nullopt;
  }
  struct stat facts {};
  const std::string link =
      "/proc/" + std::to_string(call.thread) + "/fd/" + std::to_string(call.descriptor);
  if (::stat(link.c_str(), &facts) != 0 || !S_ISREG(facts.st_mode)) {
    return std::nullopt;
  }
  const Descriptor file = file_of_caller(call, facts);
  if (!file.is_open()) {
    return EOPNOTSUPP;
  }
  FreeSpace space = free_space_of(Descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC)));
  // By size, because an overlay has a device number of its own.
  if (space.total == 0 || free_space_of(file).total != space.total) {
    return std::nullopt;
  }
  if (exceeds_file_size_limit(call)) {
    return EFBIG;
  }
  const std::int64_t size = new_bytes_of(call, facts);
  Descriptor lock;
  // Small ones need not wait: each task has only one under way.
  if (call.length > space.allocatable() / 1024 && size <= space.allocatable()) {
    lock = lock_for_allocation(path);
    space = free_space_of(file);
  }
  if (size > 0 && size > space.allocatable()) {
    return size > space.free ? ENOSPC : EOPNOTSUPP;  // after the second, programs write instead
  }
  // Else the caller has ended, and its number may be another's by now.
  return ::ioctl(listener, SECCOMP_IOCTL_NOTIF_ID_VALID, &notice.id) == 0
             ? allocate_what_fits(file, call)
             : EINTR;
}

void answer_allocations(const Descriptor& listener, const std::string& path) {
  pollfd watched{listener.get(), POLLIN, 0};
  while (listener.is_open() && (watched.revents & POLLHUP) == 0) {
    seccomp_notif notice{};
    if (::poll(&watched, 1, -1) <= 0 || (watched.revents & POLLIN) == 0 ||
        ::ioctl(listener.get(), SECCOMP_IOCTL_NOTIF_RECV, &notice) != 0) {
      continue;
    }
    const std::optional<int> error = answer_allocation(listener.get(), notice, path);
    seccomp_notif_resp answer{
        notice.id, 0, -error.value_or(0),
        static_cast<std::uint32_t>(error ? 0 : SECCOMP_USER_NOTIF_FLAG_CONTINUE)};
    ::ioctl(listener.get(), SECCOMP_IOCTL_NOTIF_SEND, &answer);
  }
}

}  // namespace

Status limit_allocations(const std::string& file) {
  utsname system{};
  if (::uname(&system) != 0 || ::strverscmp(system.release, "5.9") < 0) {
    return Error{ErrorCode::unsupported, "limiting fallocate needs Linux 5.9"};
  }
  // The thread comes first, so that it is not limited itself. It takes no signals.
  std::promise<Descriptor> listener;
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  std::thread([file, given = listener.get_future()]() mutable {
    answer_allocations(given.get(), file);
  }).detach();
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);

  auto instructions = allocation_filter;
  const sock_fprog program{instructions.size(), instructions.data()};
  const auto install = [&program](unsigned long more) {
    return static_cast<int>(::syscall(
        SYS_seccomp, SECCOMP_SET_MODE_FILTER,
        SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW | more, &program));
  };
  int number = install(wait_killable_flag);
  if (number < 0 && errno == EINVAL) {
    number = install(0);
  }
  Status installed = number < 0 ? Status(last_error("limit fallocate")) : Status();
  listener.set_value(Descriptor(number));
  return installed;
}

}  // namespace synod::machine
