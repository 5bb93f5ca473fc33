// `synod restore-marker EVENT MARKER PID [VOLUME...]`. Internal: executor/restore_guard.h.
//
// While a restore command runs, an extended attribute of each marked volume stands in for the
// marker, which the command may delete. With a PID, the volumes are that container's mounts.
#include <fcntl.h>
#include <linux/openat2.h>
#include <mntent.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <tuple>

#include "orchestration/mesos/restore_step.h"
#include "platform/machine/posix/descriptor.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

constexpr int marked_directory_flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;

// No link leads out of the container.
std::vector<machine::Descriptor> writable_mounts(const std::string& pid) {
  std::vector<machine::Descriptor> found;
  const machine::Descriptor root(::open(("/proc/" + pid + "/root").c_str(), O_PATH | O_CLOEXEC));
  FILE* table = ::setmntent(("/proc/" + pid + "/mounts").c_str(), "r");
  if (table == nullptr) {
    return found;
  }
  mntent entry{};
  char line[16384];
  while (const mntent* mount = ::getmntent_r(table, &entry, line, sizeof line)) {
    const open_how how{marked_directory_flags, 0, RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS};
    if (::hasmntopt(mount, "rw") != nullptr) {
      found.emplace_back(::syscall(SYS_openat2, root.get(), mount->mnt_dir, &how, sizeof how));
    }
  }
  ::endmntent(table);
  return found;
}

Status put_marker_back(int volume, const std::string& marker) {
  const machine::Descriptor file(
      ::openat(volume, marker.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  struct stat owner {};
  if (!file.is_open() && errno != EEXIST) {
    return machine::last_error("create " + marker);
  }
  if (file.is_open() && ::fstat(volume, &owner) == 0) {
    std::ignore = ::fchown(file.get(), owner.st_uid, owner.st_gid);  // only root needs that
  }
  return ::fsync(volume) == 0 ? Status() : machine::last_error("flush " + marker);
}

Status record_restore_event(int volume, const std::string& event, const std::string& marker) {
  const std::string attribute = "user" + marker;
  if (::fgetxattr(volume, attribute.c_str(), nullptr, 0) < 0) {
    // On a file system without extended attributes the marker is all there is.
    struct stat facts {};
    if (event != "begins" || ::fstatat(volume, marker.c_str(), &facts, AT_SYMLINK_NOFOLLOW) != 0 ||
        ::fsetxattr(volume, attribute.c_str(), "1", 1, 0) != 0) {
      return {};
    }
  } else {
    SYNOD_TRY(event == "succeeded" ? Status() : put_marker_back(volume, marker));
    if (event != "begins" && ::fremovexattr(volume, attribute.c_str()) != 0 && errno != ENODATA) {
      return machine::last_error("remove " + attribute);
    }
  }
  return ::fsync(volume) == 0 ? Status() : machine::last_error("flush " + attribute);
}

}  // namespace

int restore_marker_main(const std::vector<std::string>& arguments) {
  if (arguments.size() < 3 || !arguments[1].starts_with(mesos::restore_marker_prefix) ||
      arguments[1].contains('/')) {
    stdio::println(stderr, "synod restore-marker: internal; started by the executor");
    return exit_usage;
  }
  auto volumes =
      arguments[2] == "0" ? std::vector<machine::Descriptor>() : writable_mounts(arguments[2]);
  for (std::size_t i = 3; i < arguments.size(); ++i) {
    volumes.emplace_back(::open(arguments[i].c_str(), marked_directory_flags));
  }
  for (const machine::Descriptor& volume : volumes) {
    const Status done = volume.is_open()
                            ? record_restore_event(volume.get(), arguments[0], arguments[1])
                            : Status();
    if (!done) {
      stdio::println(stderr, "{}", done.error().message);
      return exit_failed;
    }
  }
  return exit_success;
}

}  // namespace synod::cli
