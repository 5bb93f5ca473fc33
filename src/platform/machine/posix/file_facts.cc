#include "platform/machine/posix/file_facts.h"

#include <dirent.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/openat2.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <memory>

#include "platform/machine/posix/descriptor.h"

namespace synod::machine {
namespace {

std::string name_of_user(std::uint32_t number) {
  std::vector<char> buffer(16 << 10);
  passwd entry{};
  passwd* found = nullptr;
  ::getpwuid_r(number, &entry, buffer.data(), buffer.size(), &found);
  return found == nullptr ? std::to_string(number) : found->pw_name;
}

std::string name_of_group(std::uint32_t number) {
  std::vector<char> buffer(16 << 10);
  group entry{};
  group* found = nullptr;
  ::getgrgid_r(number, &entry, buffer.data(), buffer.size(), &found);
  return found == nullptr ? std::to_string(number) : found->gr_name;
}

// Remembers names: the files of a directory mostly belong to one user.
class FactReader {
 public:
  ports::FileFacts facts_of(std::string name, const struct stat& status) {
    ports::FileFacts facts;
    facts.name = std::move(name);
    facts.mode = status.st_mode;
    facts.links = static_cast<std::uint32_t>(status.st_nlink);
    facts.size_bytes = static_cast<std::uint64_t>(status.st_size);
    facts.modified.millis = status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000;
    facts.owner = known(users_, status.st_uid, &name_of_user);
    facts.group = known(groups_, status.st_gid, &name_of_group);
    return facts;
  }

 private:
  using Names = std::map<std::uint32_t, std::string>;

  static const std::string& known(Names& names, std::uint32_t number,
                                  std::string (*name)(std::uint32_t)) {
    const auto [it, is_new] = names.try_emplace(number);
    if (is_new) {
      it->second = name(number);
    }
    return it->second;
  }

  Names users_;
  Names groups_;
};

Result<Descriptor> open_below(const std::string& directory, const std::string& relative) {
  const Descriptor root(::open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!root.is_open()) {
    return last_error("open directory " + directory);
  }
  open_how how{};
  how.flags = O_PATH | O_CLOEXEC;
  how.resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS;
  Descriptor found(static_cast<int>(::syscall(
      SYS_openat2, root.get(), relative.empty() ? "." : relative.c_str(), &how, sizeof(how))));
  if (found.is_open()) {
    return found;
  }
  const std::string path = directory + "/" + relative;
  return errno == EXDEV || errno == ELOOP
             ? Error{ErrorCode::permission_denied, path + " leads outside"}
             : last_error("open " + path);
}

}  // namespace

Result<std::vector<ports::FileFacts>> list_beneath(const std::string& directory,
                                                   const std::string& relative) {
  const std::string path = directory + "/" + relative;
  SYNOD_TRY_ASSIGN(const Descriptor found, open_below(directory, relative));
  struct stat status {};
  if (::fstat(found.get(), &status) != 0) {
    return last_error("look at " + path);
  }
  FactReader reader;
  std::vector<ports::FileFacts> facts;
  if (!S_ISDIR(status.st_mode)) {
    facts.push_back(reader.facts_of("", status));
    return facts;
  }
  const int fd = ::openat(found.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) {
    return last_error("open directory " + path);
  }
  const std::unique_ptr<DIR, int (*)(DIR*)> entries(::fdopendir(fd), &::closedir);
  while (const dirent* entry = ::readdir(entries.get())) {
    const std::string name = entry->d_name;
    // One that has gone since is left out.
    if (name != "." && name != ".." &&
        ::fstatat(fd, entry->d_name, &status, AT_SYMLINK_NOFOLLOW) == 0) {
      facts.push_back(reader.facts_of(name, status));
    }
  }
  std::sort(facts.begin(), facts.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
  return facts;
}

}  // namespace synod::machine
