#include "cli/data/data_owner.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "platform/machine/posix/descriptor.h"

namespace synod::cli {
namespace {

bool is_server_data(const std::string& name) {
  const std::string stem = name.substr(0, name.find('.'));
  return stem == "log" || stem == "snapshots" || stem == "myid" || stem == "recovering" ||
         stem == "version-2";
}

// By descriptors, since the owner can rename what is in there meanwhile.
Status give_entries(int directory, const struct stat& owner, int depth) {
  constexpr int depth_max = 3;
  std::error_code error;
  for (std::filesystem::directory_iterator it("/proc/self/fd/" + std::to_string(directory), error);
       !error && it != std::filesystem::directory_iterator(); it.increment(error)) {
    const std::string name = it->path().filename();
    if (depth == 0 && !is_server_data(name)) {
      continue;
    }
    const machine::Descriptor entry(
        ::openat(directory, name.c_str(), O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
    struct stat facts {};
    if (!entry.is_open() || ::fstat(entry.get(), &facts) != 0) {
      continue;
    }
    if (S_ISDIR(facts.st_mode) && depth < depth_max) {
      SYNOD_TRY(give_entries(entry.get(), owner, depth + 1));
    }
    const bool is_plain = S_ISDIR(facts.st_mode) || (S_ISREG(facts.st_mode) && facts.st_nlink == 1);
    if (is_plain && facts.st_uid == 0 &&
        (::fchown(entry.get(), owner.st_uid, owner.st_gid) != 0 || ::fsync(entry.get()) != 0)) {
      return machine::last_error("give " + name + " to the data directory's owner");
    }
  }
  return error ? Status(Error{ErrorCode::io, "list the data directory: " + error.message()})
               : Status();
}

}  // namespace

Result<int> leave_to_owner(const std::vector<std::string>& directories, Result<int> outcome) {
  for (const std::string& path : directories) {
    const machine::Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    struct stat owner {};
    if (::geteuid() != 0 || !directory.is_open() || ::fstat(directory.get(), &owner) != 0 ||
        owner.st_uid == 0) {
      continue;
    }
    if (const Status given = give_entries(directory.get(), owner, 0); !given && outcome) {
      outcome = given.error();
    }
  }
  return outcome;
}

}  // namespace synod::cli
