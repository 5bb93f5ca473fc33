#include "platform/machine/posix/mounts.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <vector>

#include "platform/base/text/strings.h"

namespace synod::machine {
namespace {

std::vector<std::string> names_in_path(const std::string& path) {
  return text::to_strings(text::fields(path, "/"));
}

std::string by_descriptor(const Descriptor& file) {
  return "/proc/self/fd/" + std::to_string(file.get());
}

// Where it is now, without links.
Result<std::string> real_path_of(const Descriptor& file) {
  std::string path(PATH_MAX, '\0');
  const ssize_t size = ::readlink(by_descriptor(file).c_str(), path.data(), path.size());
  if (size < 0) {
    return last_error("read " + by_descriptor(file));
  }
  path.resize(static_cast<std::size_t>(size));
  return path;
}

// Of one name in a directory; with `creates` a missing one becomes a directory of the same owner.
Result<Descriptor> step_into(const Descriptor& parent, const std::string& name,
                             std::uint64_t resolve, bool creates, const std::string& shown) {
  open_how how{};
  how.flags = O_PATH | O_CLOEXEC;
  how.resolve = resolve;
  const auto open = [&] {
    return Descriptor(
        static_cast<int>(::syscall(SYS_openat2, parent.get(), name.c_str(), &how, sizeof(how))));
  };
  Descriptor found = open();
  if (!found.is_open() && errno == ENOENT && creates) {
    struct stat above {};
    if (::fstat(parent.get(), &above) == 0 && ::mkdirat(parent.get(), name.c_str(), 0755) == 0) {
      how.flags |= O_DIRECTORY;
      how.resolve = RESOLVE_NO_SYMLINKS;  // whoever owns the parent may have swapped it since
      found = open();
      if (found.is_open() &&
          ::fchownat(found.get(), "", above.st_uid, above.st_gid, AT_EMPTY_PATH) != 0) {
        return last_error("set owner of " + shown);
      }
    } else if (errno == EEXIST) {
      found = open();  // another task was faster
    }
  }
  if (found.is_open()) {
    return found;
  }
  return errno == ELOOP ? Error{ErrorCode::permission_denied,
                                shown + ": " + name + " is a symbolic link that is not trusted"}
                        : last_error(shown);
}

Result<Descriptor> open_confining_root(const ConfinedPath& path) {
  Descriptor at(::open(path.checks_root ? "/" : path.root.c_str(), O_PATH | O_CLOEXEC));
  if (!at.is_open()) {
    return last_error(path.root);
  }
  bool is_roots = true;  // every directory so far: nobody else can replace a name of root's there
  for (const std::string& name : names_in_path(path.checks_root ? path.root : "")) {
    struct stat directory {};
    struct stat entry {};
    is_roots = is_roots && ::fstat(at.get(), &directory) == 0 && directory.st_uid == 0 &&
               ((directory.st_mode & 022) == 0 || (directory.st_mode & S_ISVTX) != 0);
    const bool follows = is_roots &&
                         ::fstatat(at.get(), name.c_str(), &entry, AT_SYMLINK_NOFOLLOW) == 0 &&
                         entry.st_uid == 0;
    SYNOD_TRY_ASSIGN(at, step_into(at, name, follows ? RESOLVE_NO_MAGICLINKS : RESOLVE_NO_SYMLINKS,
                                   path.creates, path.root));
  }
  return at;
}

}  // namespace

Status unshare_mounts() {
  return ::unshare(CLONE_NEWNS) == 0 &&
                 ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0
             ? Status()
             : Status(last_error("make a mount namespace"));
}

Status bind_file(const std::string& source, const std::string& target) {
  return ::mount(source.c_str(), target.c_str(), nullptr, MS_BIND, nullptr) == 0
             ? Status()
             : Status(last_error("mount " + source + " at " + target));
}

// By name, not by number: older kernels would apply the number to the whole machine.
Status hide_other_processes() {
  return ::mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, "hidepid=invisible") ==
                 0
             ? Status()
             : Status(last_error("mount /proc with hidepid"));
}

Result<Descriptor> open_confined(const ConfinedPath& path) {
  const std::string shown = path.root + (path.root.ends_with('/') ? "" : "/") + path.relative;
  SYNOD_TRY_ASSIGN(Descriptor at, open_confining_root(path));
  SYNOD_TRY_ASSIGN(const std::string root, real_path_of(at));
  for (const std::string& name : names_in_path(path.relative)) {
    SYNOD_TRY_ASSIGN(at, step_into(at, name, RESOLVE_NO_MAGICLINKS, path.creates, shown));
    SYNOD_TRY_ASSIGN(const std::string real, real_path_of(at));
    if (root != "/" && !(real + "/").starts_with(root + "/")) {
      return Error{ErrorCode::permission_denied, shown + " leads out of " + path.root};
    }
  }
  return at;
}

Status bind_confined(const ConfinedPath& path, const std::string& target) {
  SYNOD_TRY_ASSIGN(const Descriptor source, open_confined(path));
  struct stat status {};
  if (::fstat(source.get(), &status) != 0) {
    return last_error(path.root);
  }
  const int made = S_ISDIR(status.st_mode) ? ::mkdir(target.c_str(), 0700)
                                           : ::mknod(target.c_str(), S_IFREG | 0600, 0);
  if (made != 0 && errno != EEXIST) {
    return last_error("make " + target);
  }
  return ::mount(by_descriptor(source).c_str(), target.c_str(), nullptr, MS_BIND | MS_REC,
                 nullptr) == 0
             ? Status()
             : Status(last_error("mount " + path.root + "/" + path.relative));
}

Status forbid_links(const std::string& mount) {
  constexpr unsigned long no_symfollow = 256;  // MS_NOSYMFOLLOW, which older C libraries lack
  return ::mount(nullptr, mount.c_str(), nullptr,
                 MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NODEV | no_symfollow, nullptr) == 0
             ? Status()
             : Status(last_error("remount " + mount));
}

}  // namespace synod::machine
