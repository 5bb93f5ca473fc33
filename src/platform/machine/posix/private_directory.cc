#include "platform/machine/posix/private_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "platform/base/text/strings.h"

namespace synod::machine {
namespace {

constexpr char private_copies[] = ".synod-private";

std::string link_to(const Descriptor& file) {
  return "/proc/self/fd/" + std::to_string(file.get());
}

// An entry that root owns, of the type in `mode` and with no further permissions.
Result<Descriptor> entry_of_root(const Descriptor& parent, const std::string& name, mode_t mode) {
  constexpr int attempts = 8;
  for (int i = 0; i < attempts; ++i) {
    const mode_t mask = ::umask(0);
    const int made = S_ISDIR(mode) ? ::mkdirat(parent.get(), name.c_str(), mode & ALLPERMS)
                                   : ::mknodat(parent.get(), name.c_str(), mode, 0);
    ::umask(mask);
    if (made != 0 && errno != EEXIST) {
      return last_error("create " + name);
    }
    Descriptor entry(::openat(parent.get(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    struct stat facts {};
    if (::fstat(entry.get(), &facts) != 0) {
      continue;
    }
    if (facts.st_uid == 0 && (facts.st_mode & S_IFMT) == (mode & S_IFMT) &&
        (facts.st_mode & ACCESSPERMS & ~mode) == 0) {
      return entry;
    }
    const std::string aside = name + ".moved-" + std::to_string(facts.st_ino);
    ::renameat(parent.get(), name.c_str(), parent.get(), aside.c_str());
  }
  return Error{ErrorCode::permission_denied, "another user keeps creating " + name};
}

Status bind_below(const Descriptor& copy, const std::string& relative, const Descriptor& source) {
  struct stat facts {};
  if (::fstat(source.get(), &facts) != 0) {
    return last_error(relative);
  }
  const std::vector<std::string> names = text::to_strings(text::fields(relative, "/"));
  Descriptor at;
  for (const std::string& name : names) {
    const bool is_file = &name == &names.back() && !S_ISDIR(facts.st_mode);
    SYNOD_TRY_ASSIGN(at, entry_of_root(at.is_open() ? at : copy, name,
                                       is_file ? S_IFREG | 0600 : S_IFDIR | 0755));
  }
  return ::mount(link_to(source).c_str(), link_to(at).c_str(), nullptr, MS_BIND | MS_REC,
                 nullptr) == 0
             ? Status()
             : Status(last_error("mount " + relative));
}

}  // namespace

Result<Descriptor> mount_private_directory(const std::string& directory, const std::string& user,
                                           std::vector<ConfinedPath> kept) {
  const Descriptor shared(::open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!shared.is_open()) {
    return last_error(directory);
  }
  SYNOD_TRY_ASSIGN(const Descriptor copies, entry_of_root(shared, private_copies, S_IFDIR | 0700));
  Descriptor lock(::open(link_to(copies).c_str(), O_RDONLY | O_CLOEXEC));
  ::flock(lock.get(), LOCK_SH);
  SYNOD_TRY_ASSIGN(const Descriptor copy, entry_of_root(copies, user, S_IFDIR | S_ISVTX | 0777));

  std::ranges::sort(kept, {}, &ConfinedPath::root);
  std::vector<std::string> mounted;
  for (const ConfinedPath& path : kept) {
    const auto contains_it = [&path](const std::string& above) {
      return (path.root + "/").starts_with(above + "/");
    };
    if (!path.root.starts_with(directory + "/") || std::ranges::any_of(mounted, contains_it)) {
      continue;
    }
    if (const auto source = open_confined(path)) {
      SYNOD_TRY(bind_below(copy, path.root.substr(directory.size()), *source));
      mounted.push_back(path.root);
    }
  }
  if (::mount(link_to(copy).c_str(), directory.c_str(), nullptr, MS_BIND | MS_REC, nullptr) != 0) {
    return last_error("mount " + directory);
  }
  return lock;
}

}  // namespace synod::machine
