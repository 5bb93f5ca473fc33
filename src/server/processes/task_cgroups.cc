#include "server/processes/task_cgroups.h"

#include <algorithm>

#include "orchestration/containerizer/plan.h"
#include "platform/machine/posix/cgroup.h"
#include "platform/machine/posix/proc.h"

namespace synod::cli {
namespace {

std::vector<std::string> words_of(std::int64_t pid, const char* file) {
  const auto text = machine::read_kernel_file("/proc/" + std::to_string(pid) + "/" + file);
  return machine::split_zero_ended(text ? *text : std::string());
}

std::string container_of(std::int64_t pid) {
  const std::string prefix = std::string(containerizer::container_variable) + "=";
  for (const std::string& assignment : words_of(pid, "environ")) {
    if (assignment.starts_with(prefix)) {
      return assignment.substr(prefix.size());
    }
  }
  return "";
}

bool is_agent(std::int64_t pid) {
  const std::vector<std::string> argv = words_of(pid, "cmdline");
  return argv.size() > 1 && argv[0].ends_with("synod") && argv[1] == "agent";
}

// With the groups that a container made below its own.
bool remove_group(ports::Disk& disk, const std::string& directory) {
  const auto names = disk.list(directory);
  if (!names) {
    return names.error().code == ErrorCode::not_found;
  }
  for (const std::string& name : *names) {
    const std::string below = directory + "/" + name;
    if (const auto there = disk.exists(below + "/cgroup.procs"); there && *there) {
      remove_group(disk, below);
    }
  }
  return disk.remove(directory).has_value();
}

}  // namespace

void TaskCgroups::note(const std::vector<ports::RunningProcess>& processes) {
  for (const ports::RunningProcess& process : processes) {
    const std::string container = container_of(process.id.pid);
    if (container.empty()) {
      continue;
    }
    for (const std::string& cgroup : machine::cgroups_of(process.id.pid)) {
      const std::string name = "/" + container;
      const std::size_t at = (cgroup + "/").find(name + "/");
      if (at != std::string::npos) {
        directories_.insert(cgroup.substr(0, at + name.size()));
        // That of its tools is beside its own, or beside its pod's.
        for (const std::size_t end : {at, cgroup.rfind('/', at - 1)}) {
          const std::string tools =
              cgroup.substr(0, end) + name + containerizer::tools_group_suffix;
          if (machine::read_kernel_file(tools + "/cgroup.procs")) {
            directories_.insert(tools);
          }
        }
      }
    }
  }
}

bool TaskCgroups::remove_all(ports::Disk& disk) {
  std::set<std::string> parents;
  bool gone = true;
  for (const std::string& directory : directories_) {
    gone = remove_group(disk, directory) && gone;
    parents.insert(directory.substr(0, directory.rfind('/')));
  }
  const std::vector<std::int64_t> pids = machine::all_pids();
  if (gone && std::none_of(pids.begin(), pids.end(), is_agent)) {
    for (const std::string& parent : parents) {
      const Status removed = disk.remove(parent);
      (void)removed.has_value();  // others may have theirs there
    }
  }
  return gone;
}

}  // namespace synod::cli
