#include "platform/machine/disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <ranges>

#include "platform/machine/posix/descriptor.h"
#include "platform/machine/posix/untrusted_paths.h"
#include "platform/machine/posix/user_number.h"

namespace synod::machine {
namespace {

constexpr std::uint64_t medium_block_bytes = 4096;

class KernelFile final : public ports::File {
 public:
  KernelFile(Descriptor file, std::string path) : file_(std::move(file)), path_(std::move(path)) {}

  Result<Bytes> read_at(std::uint64_t offset, std::size_t size) override {
    Bytes bytes(size, '\0');
    SYNOD_TRY_ASSIGN(const std::size_t got,
                     read_into(file_.get(), bytes.data(), offset, bytes.size()));
    bytes.resize(got);
    return bytes;
  }

  Result<Bytes> read_medium_at(std::uint64_t offset, std::size_t size) override {
    SYNOD_TRY_ASSIGN(const Descriptor direct, open_direct());
    const std::uint64_t begin = offset / medium_block_bytes * medium_block_bytes;
    const std::uint64_t end =
        (offset + size + medium_block_bytes - 1) / medium_block_bytes * medium_block_bytes;
    const auto span = static_cast<std::size_t>(end - begin);
    void* raw = nullptr;
    if (span == 0) {
      return Bytes();
    }
    if (::posix_memalign(&raw, medium_block_bytes, span) != 0) {
      return Error{ErrorCode::full, "no memory for a direct read"};
    }
    const std::unique_ptr<void, decltype(&::free)> buffer(raw, &::free);
    SYNOD_TRY_ASSIGN(const std::size_t got,
                     read_into(direct.get(), static_cast<char*>(raw), begin, span));
    const auto skip = static_cast<std::size_t>(offset - begin);
    return skip >= got ? Bytes()
                       : Bytes(static_cast<char*>(raw) + skip, std::min(size, got - skip));
  }

  Status write_at(std::uint64_t offset, ByteView bytes) override {
    while (!bytes.empty()) {
      const ssize_t sent =
          ::pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
      if (sent < 0 && errno != EINTR) {
        return last_error("write " + path_);
      }
      if (sent > 0) {
        bytes.remove_prefix(static_cast<std::size_t>(sent));
        offset += static_cast<std::uint64_t>(sent);
      }
    }
    return {};
  }

  Status flush() override {
    // Never repeated after a failure: the kernel may have dropped the dirty pages by then.
    return ::fdatasync(file_.get()) == 0 ? Status() : Status(last_error("flush " + path_));
  }

  Status truncate(std::uint64_t size) override {
    return ::ftruncate(file_.get(), static_cast<off_t>(size)) == 0
               ? Status()
               : Status(last_error("truncate " + path_));
  }

  Result<std::uint64_t> size() override {
    struct stat status {};
    if (::fstat(file_.get(), &status) != 0) {
      return last_error("size of " + path_);
    }
    return static_cast<std::uint64_t>(status.st_size);
  }

 private:
  // By its descriptor: the file may have been renamed since it was opened, as spare segments are.
  // Where /proc is missing, by its name, if that is still its own.
  Result<Descriptor> open_direct() const {
    const std::string self = "/proc/self/fd/" + std::to_string(file_.get());
    Descriptor direct(::open(self.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
    if (!direct.is_open() && errno == ENOENT) {
      direct = Descriptor(::open(path_.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
    }
    if (!direct.is_open()) {
      return errno == EINVAL || errno == ENOENT
                 ? Error{ErrorCode::unsupported, path_ + ": direct I/O is not supported"}
                 : last_error("open " + path_);
    }
    if (!same_file(direct.get())) {
      return Error{ErrorCode::unsupported, path_ + ": the file was replaced"};
    }
    return direct;
  }

  // Until `size` bytes or the end of the file.
  Result<std::size_t> read_into(int fd, char* target, std::uint64_t offset, std::size_t size) {
    std::size_t got = 0;
    while (got < size) {
      const ssize_t part = ::pread(fd, target + got, size - got, static_cast<off_t>(offset + got));
      if (part == 0) {
        break;
      }
      if (part < 0 && errno != EINTR) {
        return last_error("read " + path_);
      }
      if (part > 0) {
        got += static_cast<std::size_t>(part);
      }
    }
    return got;
  }

  bool same_file(int other) const {
    struct stat mine {};
    struct stat theirs {};
    return ::fstat(file_.get(), &mine) == 0 && ::fstat(other, &theirs) == 0 &&
           mine.st_dev == theirs.st_dev && mine.st_ino == theirs.st_ino;
  }

  Descriptor file_;
  std::string path_;
};

class KernelLock final : public ports::DirectoryLock {
 public:
  explicit KernelLock(Descriptor directory) : directory_(std::move(directory)) {}

 private:
  Descriptor directory_;  // flock ends with it
};

int flags_of(ports::OpenMode mode) {
  switch (mode) {
    case ports::OpenMode::read: return O_RDONLY;
    case ports::OpenMode::write: return O_RDWR;
    case ports::OpenMode::create: return O_RDWR | O_CREAT;
    case ports::OpenMode::create_new: return O_RDWR | O_CREAT | O_EXCL;
  }
  return O_RDONLY;
}

Result<Descriptor> open_directory(const std::string& path) {
  return open_path(path, O_RDONLY | O_DIRECTORY);
}

struct UserIds {
  uid_t user = 0;
  gid_t group = 0;
};

Result<UserIds> ids_of(const std::string& user) {
  std::vector<char> buffer(16 << 10);
  passwd entry{};
  passwd* found = nullptr;
  ::getpwnam_r(user.c_str(), &entry, buffer.data(), buffer.size(), &found);
  if (found == nullptr) {
    const auto number = number_of_user(user);
    return number ? Result<UserIds>(UserIds{*number, *number})
                  : Error{ErrorCode::not_found, "no such user: " + user};
  }
  return UserIds{entry.pw_uid, entry.pw_gid};
}

struct Entry {
  std::string name;
  bool is_directory = false;
};

// Without "." and "..", unsorted. A symbolic link is not a directory.
Result<std::vector<Entry>> entries_of(const Descriptor& opened, const std::string& path) {
  const int fd = ::fcntl(opened.get(), F_DUPFD_CLOEXEC, 0);
  if (fd < 0) {
    return last_error("open directory " + path);
  }
  const std::unique_ptr<DIR, int (*)(DIR*)> directory(::fdopendir(fd), &::closedir);
  std::vector<Entry> entries;
  errno = 0;
  while (const dirent* entry = ::readdir(directory.get())) {
    const std::string found = entry->d_name;
    if (found != "." && found != "..") {
      bool is_directory = entry->d_type == DT_DIR;
      if (entry->d_type == DT_UNKNOWN) {
        struct stat status {};
        is_directory = ::fstatat(fd, entry->d_name, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
                       S_ISDIR(status.st_mode);
      }
      entries.push_back({found, is_directory});
    }
    errno = 0;
  }
  if (errno != 0) {
    return last_error("read directory " + path);
  }
  return entries;
}

// A file, a link or an empty directory.
Status remove_name(const std::string& path) {
  SYNOD_TRY_ASSIGN(const Location where, locate(path));
  const bool removed =
      ::unlinkat(where.at(), where.name.c_str(), 0) == 0 ||
      (errno == EISDIR && ::unlinkat(where.at(), where.name.c_str(), AT_REMOVEDIR) == 0);
  return removed ? Status() : Status(last_error("remove " + path));
}

// Depth first with a list of our own: how deep a task's sandbox goes is not ours to bound.
Status remove_below(const std::string& path) {
  std::vector<std::string> pending{path};
  while (!pending.empty()) {
    const std::string directory = pending.back();
    auto opened = open_path(directory, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
    auto entries =
        opened ? entries_of(*opened, directory) : Result<std::vector<Entry>>(opened.error());
    if (!entries) {
      if (entries.error().code == ErrorCode::not_found) {
        pending.pop_back();
        continue;
      }
      return std::move(entries).error();
    }
    bool has_directories = false;
    for (const Entry& entry : *entries) {
      const std::string child = directory + "/" + entry.name;
      if (entry.is_directory) {
        has_directories = true;
        pending.push_back(child);
      } else if (::unlinkat(opened->get(), entry.name.c_str(), 0) != 0 && errno != ENOENT) {
        return last_error("remove " + child);
      }
    }
    if (!has_directories) {
      if (Status removed = remove_name(directory);
          !removed && removed.error().code != ErrorCode::not_found) {
        return removed;
      }
      pending.pop_back();
    }
  }
  return {};
}

Status sync_names(const std::string& path) {
  SYNOD_TRY_ASSIGN(const Descriptor directory, open_directory(path));
  // EINVAL: a file system of the kernel's own (cgroups, proc), which keeps nothing.
  return ::fsync(directory.get()) == 0 || errno == EINVAL ? Status()
                                                          : Status(last_error("sync " + path));
}

// From the end: most of the path is there already.
Status make_with_parents(std::string path, mode_t mode, bool sync) {
  if (is_untrusted(path)) {
    return make_untrusted_directories(path, mode, sync);
  }
  while (path.size() > 1 && path.back() == '/') {
    path.pop_back();
  }
  const std::size_t slash = path.rfind('/');
  const std::string parent = slash == std::string::npos ? "."
                             : slash == 0               ? "/"
                                                        : path.substr(0, slash);
  int made = ::mkdir(path.c_str(), mode);
  if (made != 0 && errno == ENOENT && !path.empty() && parent != ".") {
    SYNOD_TRY(make_with_parents(parent, mode, sync));
    made = ::mkdir(path.c_str(), mode);
  }
  if (made == 0) {
    return sync ? sync_names(parent) : Status();
  }
  struct stat status {};
  if (errno != EEXIST || ::stat(path.c_str(), &status) != 0) {
    return last_error("make directory " + path);
  }
  return S_ISDIR(status.st_mode)
             ? Status()
             : Status(Error{ErrorCode::already_exists, path + " is not a directory"});
}

class KernelDisk final : public ports::Disk {
 public:
  explicit KernelDisk(Others others)
      : directory_mode_(others == Others::read ? 0755 : 0700),
        file_mode_(others == Others::read ? 0644 : 0600) {}

  Result<std::unique_ptr<ports::File>> open(const std::string& path,
                                            ports::OpenMode mode) override {
    SYNOD_TRY_ASSIGN(Descriptor file, open_path(path, flags_of(mode), file_mode_));
    return std::unique_ptr<ports::File>(std::make_unique<KernelFile>(std::move(file), path));
  }

  Status rename(const std::string& from, const std::string& to) override {
    SYNOD_TRY_ASSIGN(const Location source, locate(from));
    SYNOD_TRY_ASSIGN(const Location target, locate(to));
    return ::renameat(source.at(), source.name.c_str(), target.at(), target.name.c_str()) == 0
               ? Status()
               : Status(last_error("rename " + from + " to " + to));
  }

  Result<std::unique_ptr<ports::File>> open_beneath(const std::string& directory,
                                                    const std::string& relative) override {
    const std::string path = directory + "/" + relative;
    SYNOD_TRY_ASSIGN(const Descriptor root, open_directory(directory));
    open_how how{};
    // Not blocking: a pipe in place of the file must not hold us up.
    how.flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK;
    how.resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS;
    Descriptor file(
        static_cast<int>(::syscall(SYS_openat2, root.get(), relative.c_str(), &how, sizeof(how))));
    if (!file.is_open()) {
      return errno == EXDEV || errno == ELOOP
                 ? Error{ErrorCode::permission_denied, path + " leads outside"}
                 : last_error("open " + path);
    }
    struct stat status {};
    if (::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode)) {
      return Error{ErrorCode::invalid_argument, path + " is not a regular file"};
    }
    return std::unique_ptr<ports::File>(std::make_unique<KernelFile>(std::move(file), path));
  }

  Status remove(const std::string& path) override { return remove_name(path); }

  Status sync_directory(const std::string& path) override { return sync_names(path); }

  Status make_directories(const std::string& path) override {
    return make_with_parents(path, directory_mode_, true);
  }
  Status make_passing_directories(const std::string& path) override {
    return make_with_parents(path, directory_mode_, false);
  }

  Result<std::vector<std::string>> list(const std::string& path) override {
    SYNOD_TRY_ASSIGN(const Descriptor directory, open_directory(path));
    SYNOD_TRY_ASSIGN(const std::vector<Entry> entries, entries_of(directory, path));
    std::vector<std::string> names(std::from_range, std::views::transform(entries, &Entry::name));
    std::sort(names.begin(), names.end());
    return names;
  }

  Result<bool> exists(const std::string& path) override {
    const auto where = locate(path);
    if (!where) {
      return where.error().code == ErrorCode::not_found ? Result<bool>(false) : where.error();
    }
    struct stat status {};
    const int flags = where->parent.is_open() ? AT_SYMLINK_NOFOLLOW : 0;
    if (::fstatat(where->at(), where->name.c_str(), &status, flags) == 0) {
      return true;
    }
    if (errno == ENOENT || errno == ENOTDIR) {
      return false;
    }
    return last_error("look for " + path);
  }

  Status remove_tree(const std::string& path) override {
    const auto where = locate(path);
    if (!where) {
      return where.error().code == ErrorCode::not_found ? Status() : Status(where.error());
    }
    struct stat status {};
    if (::fstatat(where->at(), where->name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0) {
      return errno == ENOENT ? Status() : Status(last_error("remove " + path));
    }
    return S_ISDIR(status.st_mode) ? remove_below(path) : remove(path);
  }

  Result<ports::Space> space(const std::string& path) override {
    struct statvfs status {};
    if (::statvfs(path.c_str(), &status) != 0) {
      return last_error("space of " + path);
    }
    return ports::Space{status.f_blocks * status.f_frsize, status.f_bavail * status.f_frsize,
                        status.f_files, status.f_favail};
  }

  Status set_owner(const std::string& path, const std::string& user) override {
    // A directory that a task can swap is named by its descriptor.
    SYNOD_TRY_ASSIGN(const Descriptor pinned, is_untrusted(path)
                                                  ? open_path(path, O_PATH | O_DIRECTORY)
                                                  : Result<Descriptor>(Descriptor()));
    const std::string name =
        pinned.is_open() ? "/proc/self/fd/" + std::to_string(pinned.get()) : path;
    if (user.empty()) {  // ours it is
      return narrow(name, 0750);
    }
    SYNOD_TRY_ASSIGN(const UserIds ids, ids_of(user));
    if (::chown(name.c_str(), ids.user, ids.group) != 0 || ::chmod(name.c_str(), 0750) != 0) {
      return last_error("set owner of " + path);
    }
    return {};
  }

  Result<std::unique_ptr<ports::File>> create_for(const std::string& path,
                                                  const std::string& user) override {
    SYNOD_TRY_ASSIGN(const Location where, locate(path));
    Descriptor file(::openat(where.at(), where.name.c_str(),
                             O_RDWR | O_CREAT | O_EXCL | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0644));
    if (!file.is_open()) {
      return last_error("make " + path);
    }
    if (!user.empty()) {
      SYNOD_TRY_ASSIGN(const UserIds ids, ids_of(user));
      if (::fchown(file.get(), ids.user, ids.group) != 0) {
        return last_error("set owner of " + path);
      }
    }
    return std::unique_ptr<ports::File>(std::make_unique<KernelFile>(std::move(file), path));
  }

  Status make_link(const std::string& target, const std::string& path) override {
    SYNOD_TRY_ASSIGN(const Location where, locate(path));
    return ::symlinkat(target.c_str(), where.at(), where.name.c_str()) == 0
               ? Status()
               : Status(last_error("make the link " + path + " to " + target));
  }

  Status link(const std::string& path, const std::string& name) override {
    SYNOD_TRY_ASSIGN(const Location source, locate(path));
    SYNOD_TRY_ASSIGN(const Location target, locate(name));
    return ::linkat(source.at(), source.name.c_str(), target.at(), target.name.c_str(), 0) == 0
               ? Status()
               : Status(last_error("link " + path + " to " + name));
  }

  Status make_own_directory(const std::string& path, Passage to_others) override {
    constexpr mode_t others_write = 022;
    const mode_t mode = to_others == Passage::open ? 0711 : 0700;
    if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) {
      return last_error("make " + path);
    }
    struct stat facts {};
    if (::lstat(path.c_str(), &facts) != 0) {
      return last_error("look at " + path);
    }
    if (!S_ISDIR(facts.st_mode) || facts.st_uid != ::geteuid() ||
        (facts.st_mode & others_write) != 0) {
      return Error{ErrorCode::permission_denied, path + " is owned by another user"};
    }
    return ::chmod(path.c_str(), mode) == 0 ? Status() : Status(last_error("open " + path));
  }

  Status write_private(const std::string& path, const std::string* user, ByteView bytes) override {
    const std::string next = path + ".next";
    (void)::unlink(next.c_str());  // of a life that was cut short
    {
      Descriptor made(
          ::open(next.c_str(), O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0400));
      if (!made.is_open()) {
        return last_error("make " + next);
      }
      if (user == nullptr && ::fchmod(made.get(), 0444) != 0) {
        return last_error("open " + next);
      }
      if (user != nullptr && !user->empty()) {
        SYNOD_TRY_ASSIGN(const UserIds ids, ids_of(*user));
        if (::fchown(made.get(), ids.user, ids.group) != 0) {
          return last_error("set owner of " + next);
        }
      }
      SYNOD_TRY(KernelFile(std::move(made), next).write_at(0, bytes));
    }
    return rename(next, path);
  }

  Result<std::unique_ptr<ports::DirectoryLock>> lock(const std::string& path) override {
    SYNOD_TRY_ASSIGN(Descriptor directory, open_directory(path));
    if (::flock(directory.get(), LOCK_EX | LOCK_NB) != 0) {
      return errno == EWOULDBLOCK ? Error{ErrorCode::busy, path + " is locked by another process"}
                                  : last_error("lock " + path);
    }
    return std::unique_ptr<ports::DirectoryLock>(
        std::make_unique<KernelLock>(std::move(directory)));
  }

 private:
  const mode_t directory_mode_;
  const mode_t file_mode_;
};

}  // namespace

std::unique_ptr<ports::Disk> make_disk(Others others) {
  return std::make_unique<KernelDisk>(others);
}

Status narrow(const std::string& path, unsigned mode_max) {
  const Descriptor there(::open(path.c_str(), O_PATH | O_CLOEXEC));
  struct stat status {};
  if (!there.is_open() || ::fstat(there.get(), &status) != 0) {
    return errno == ENOENT || errno == ENOTDIR ? Status() : Status(last_error("look at " + path));
  }
  const mode_t allowed = status.st_mode & 07777 & mode_max;
  const bool ours = ::geteuid() == 0 || ::geteuid() == status.st_uid;
  if (allowed == (status.st_mode & 07777) || !ours) {
    return {};
  }
  // By the descriptor: the name may lead elsewhere by now.
  const std::string self = "/proc/self/fd/" + std::to_string(there.get());
  return ::chmod(self.c_str(), allowed) == 0 ? Status() : Status(last_error("close " + path));
}

}  // namespace synod::machine
