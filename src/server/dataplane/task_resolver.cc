#include "server/dataplane/task_resolver.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include "network/names/dns/resolv_conf.h"
#include "platform/machine/posix/descriptor.h"

namespace synod::cli {
namespace {

constexpr char system_resolv_conf[] = "/etc/resolv.conf";

std::string text_of_file(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

// By ours, or by one that the task put there itself. A kernel before 5.8 cannot tell the latter.
bool is_resolv_conf_covered(const char* file) {
  struct statx seen = {};
  struct statx ours = {};
  if (::statx(AT_FDCWD, system_resolv_conf, 0, STATX_INO, &seen) != 0) {
    return false;
  }
  if ((seen.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) != 0) {
    return (seen.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
  }
  return ::statx(AT_FDCWD, file, 0, STATX_INO, &ours) != 0 || seen.stx_ino == ours.stx_ino;
}

// Allocates nothing: the thread should cost each executor a few pages only.
void* remount_resolv_conf(void* path) {
  constexpr int retry_ms = 200;  // while the machine has no such file
  const auto* const file = static_cast<const char*>(path);
  pollfd mounts{::open("/proc/thread-self/mounts", O_RDONLY | O_CLOEXEC), POLLPRI, 0};
  while (mounts.fd >= 0) {
    const bool is_mounted = is_resolv_conf_covered(file) ||
                            ::mount(file, system_resolv_conf, nullptr, MS_BIND, nullptr) == 0;
    ::poll(&mounts, 1, is_mounted ? -1 : retry_ms);
  }
  return nullptr;
}

}  // namespace

std::string machine_resolv_conf() { return text_of_file(system_resolv_conf); }

void write_task_resolv_conf(const std::string& path, const std::string& resolver) {
  const std::string text = names::dns::with_only_name_server(machine_resolv_conf(), resolver);
  if (text == text_of_file(path)) {
    return;
  }
  // Never truncated first: a reader would find no server.
  const machine::Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
  const auto size = static_cast<ssize_t>(text.size());
  if (::write(file.get(), text.data(), text.size()) == size && ::ftruncate(file.get(), size) == 0) {
    ::fchmod(file.get(), 0644);
  }
}

// NOLINTBEGIN(concurrency-mt-unsafe): there is one thread.
std::string mount_task_resolv_conf() {
  const char* const value = std::getenv(resolver_file_variable);
  const std::string file = value == nullptr ? "" : value;
  const bool is_plain = std::getenv("SYNOD_BUNDLE") == nullptr;  // an image has its own
  ::unsetenv(resolver_file_variable);
  // What is mounted on the machine later is seen; what we mount nobody else sees.
  const bool is_mounted = is_plain && ::geteuid() == 0 && ::access(file.c_str(), R_OK) == 0 &&
                          ::unshare(CLONE_NEWNS) == 0 &&
                          ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0 &&
                          ::mount(file.c_str(), system_resolv_conf, nullptr, MS_BIND, nullptr) == 0;
  return is_mounted ? file : "";
}
// NOLINTEND(concurrency-mt-unsafe)

void keep_task_resolv_conf(const std::string& file) {
  if (file.empty()) {
    return;
  }
  static auto* const kept = new std::string(file);  // the thread may outlive static destructors
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  pthread_t thread{};
  if (::pthread_create(&thread, nullptr, remount_resolv_conf, kept->data()) == 0) {
    ::pthread_detach(thread);
  }
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace synod::cli
