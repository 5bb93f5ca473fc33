#include "orchestration/agent/runner/volume_recovery.h"

#include <fmt/format.h>

#include "orchestration/containerizer/kept_volumes.h"
#include "orchestration/containerizer/volume_seeds.h"

namespace synod::agent {
namespace {

constexpr std::string_view upload_prefix = ".upload-";
constexpr std::string_view displaced_prefix = ".displaced-";  // and the volume's name
constexpr std::string_view replaced_prefix = ".replaced-";    // of 0.6.0, which kept no name

std::string free_aside_path(ports::Disk& disk, const std::string& volume) {
  for (int number = 1;; ++number) {
    std::string path = fmt::format("{}{}{}", volume, containerizer::set_aside_mark, number);
    if (!disk.exists(path).value_or(false)) {
      return path;
    }
  }
}

Status recover_entry(ports::Disk& disk, const std::string& directory, const std::string& name,
                     const std::string& trash, Log& log) {
  const std::string path = directory + "/" + name;
  std::string target;
  if (name.starts_with(upload_prefix)) {
    SYNOD_TRY(disk.make_directories(trash));
    // On another file system it stays until the next upload.
    static_cast<void>(disk.rename(path, trash + "/" + name));
    return {};
  }
  if (name.starts_with(displaced_prefix)) {
    target = directory + "/" + name.substr(displaced_prefix.size());
    SYNOD_TRY_ASSIGN(const bool is_taken, disk.exists(target));
    target = is_taken ? free_aside_path(disk, target) : target;
  } else if (name.starts_with(replaced_prefix)) {
    target = free_aside_path(disk, directory + "/recovered");
  } else {
    return {};
  }
  SYNOD_TRY(disk.rename(path, target));
  log.warning("agent", "the replacement of a volume was interrupted; its earlier data is in {}",
              target);
  return disk.sync_directory(directory);
}

}  // namespace

void recover_volumes(ports::Disk& disk, const std::string& work_dir, Log& log) {
  const std::string roles = work_dir + "/persistent/";
  const std::string trash = containerizer::leaving_directory(roles + "ROLE/ID");
  std::vector<std::string> directories = {work_dir + "/volumes"};
  for (const std::string& role : disk.list(work_dir + "/persistent").value_or({})) {
    directories.push_back(roles + role);
  }
  for (const std::string& directory : directories) {
    for (const std::string& name : disk.list(directory).value_or({})) {
      if (const Status done = recover_entry(disk, directory, name, trash, log); !done) {
        log.error("agent", "volume {}/{}: {}", directory, name, to_string(done.error()));
      }
    }
  }
}

}  // namespace synod::agent
