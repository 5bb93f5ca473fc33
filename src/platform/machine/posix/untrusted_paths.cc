#include "platform/machine/posix/untrusted_paths.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

namespace synod::machine {
namespace {

std::vector<std::string>& distrusted() {
  static std::vector<std::string> directories;  // each ends with a slash
  return directories;
}

const std::string* distrusted_above(const std::string& path) {
  for (const std::string& directory : distrusted()) {
    if (path.size() > directory.size() && path.starts_with(directory)) {
      return &directory;
    }
  }
  return nullptr;
}

// Never empty: the directory itself is ".".
Result<std::vector<std::string>> names_below(const std::string& root, const std::string& path) {
  std::vector<std::string> names;
  for (std::size_t begin = root.size(); begin < path.size();) {
    const std::size_t end = std::min(path.find('/', begin), path.size());
    const std::string name = path.substr(begin, end - begin);
    if (name == "..") {
      return Error{ErrorCode::permission_denied, path + " contains \"..\""};
    }
    if (!name.empty() && name != ".") {
      names.push_back(name);
    }
    begin = end + 1;
  }
  if (names.empty()) {
    names.emplace_back(".");
  }
  return names;
}

Result<Descriptor> open_unless_link(int parent, const std::string& name, int flags, unsigned mode,
                                    const std::string& path) {
  Descriptor opened(::openat(parent, name.c_str(), flags | O_NOFOLLOW | O_CLOEXEC, mode));
  if (opened.is_open()) {
    return opened;
  }
  const int number = errno;
  struct stat status {};
  if (number != EEXIST && ::fstatat(parent, name.c_str(), &status, AT_SYMLINK_NOFOLLOW) == 0 &&
      S_ISLNK(status.st_mode)) {
    return Error{ErrorCode::permission_denied, path + ": " + name + " is a symbolic link"};
  }
  return error_of(number, "open " + path);
}

Result<Descriptor> open_trusted(const std::string& path, int flags, unsigned mode) {
  Descriptor opened(::open(path.c_str(), flags | O_CLOEXEC, mode));
  if (!opened.is_open()) {
    return last_error(((flags & O_DIRECTORY) != 0 ? "open directory " : "open ") + path);
  }
  return opened;
}

Status sync_parent(int parent, const std::string& path) {
  SYNOD_TRY_ASSIGN(const Descriptor readable,
                   open_unless_link(parent, ".", O_RDONLY | O_DIRECTORY, 0, path));
  return ::fsync(readable.get()) == 0 ? Status() : Status(last_error("sync above " + path));
}

}  // namespace

void distrust_below(const std::string& directory) {
  if (!directory.empty()) {
    distrusted().push_back(directory.ends_with('/') ? directory : directory + "/");
  }
}

bool is_untrusted(const std::string& path) { return distrusted_above(path) != nullptr; }

int Location::at() const { return parent.is_open() ? parent.get() : AT_FDCWD; }

Result<Location> locate(const std::string& path) {
  const std::string* root = distrusted_above(path);
  if (root == nullptr) {
    return Location{Descriptor(), path};
  }
  SYNOD_TRY_ASSIGN(const auto names, names_below(*root, path));
  SYNOD_TRY_ASSIGN(Descriptor parent, open_trusted(*root, O_PATH | O_DIRECTORY, 0));
  for (std::size_t i = 0; i + 1 < names.size(); ++i) {
    SYNOD_TRY_ASSIGN(parent,
                     open_unless_link(parent.get(), names[i], O_PATH | O_DIRECTORY, 0, path));
  }
  return Location{std::move(parent), names.back()};
}

Result<Descriptor> open_path(const std::string& path, int flags, unsigned mode) {
  if (!is_untrusted(path)) {
    return open_trusted(path, flags, mode);
  }
  SYNOD_TRY_ASSIGN(const Location where, locate(path));
  // O_NONBLOCK: a FIFO must not hold us up.
  SYNOD_TRY_ASSIGN(Descriptor opened,
                   open_unless_link(where.at(), where.name, flags | O_NONBLOCK, mode, path));
  if ((flags & O_DIRECTORY) != 0) {
    return opened;
  }
  struct stat file {};
  struct stat directory {};
  if (::fstat(opened.get(), &file) != 0 || ::fstat(where.at(), &directory) != 0) {
    return last_error("open " + path);
  }
  if (!S_ISREG(file.st_mode)) {
    return Error{ErrorCode::permission_denied, path + " is not a regular file"};
  }
  if (file.st_nlink > 1 && file.st_uid != directory.st_uid) {
    return Error{ErrorCode::permission_denied, path + " is a hard link to another user's file"};
  }
  return opened;
}

Status make_untrusted_directories(const std::string& path, unsigned mode, bool sync) {
  const std::string& root = *distrusted_above(path);
  SYNOD_TRY_ASSIGN(const auto names, names_below(root, path));
  (void)::mkdir(root.c_str(), 0711);  // if an operator has removed it
  SYNOD_TRY_ASSIGN(Descriptor parent, open_trusted(root, O_PATH | O_DIRECTORY, 0));
  for (const std::string& name : names) {
    if (::mkdirat(parent.get(), name.c_str(), mode) == 0) {
      SYNOD_TRY(sync ? sync_parent(parent.get(), path) : Status());
    } else if (errno != EEXIST) {
      return last_error("make directory " + path);
    }
    SYNOD_TRY_ASSIGN(parent, open_unless_link(parent.get(), name, O_PATH | O_DIRECTORY, 0, path));
  }
  return {};
}

}  // namespace synod::machine
