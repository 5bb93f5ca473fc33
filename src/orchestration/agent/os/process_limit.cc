#include "orchestration/agent/os/process_limit.h"

#include "orchestration/agent/os/kernel_file.h"

namespace synod::agent {

std::string pids_directory(const containerizer::Cgroups& cgroups, const std::string& cgroup) {
  return cgroups.version == containerizer::CgroupVersion::v1
             ? cgroups.hierarchy + "/pids/" + cgroups.root + "/" + cgroup
             : containerizer::usage_directory(cgroups, cgroup);
}

Status limit_processes(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                       const std::string& cgroup, std::uint32_t processes_max) {
  const std::string directory = pids_directory(cgroups, cgroup);
  if (cgroups.version == containerizer::CgroupVersion::v1) {
    if (!disk.exists(cgroups.hierarchy + "/pids/cgroup.procs").value_or(false)) {
      return Error{ErrorCode::unsupported, "the pids controller is not mounted"};
    }
    SYNOD_TRY(disk.make_passing_directories(directory));
  } else if (!disk.exists(directory + "/pids.max").value_or(false)) {
    // Every directory above must hand the controller down.
    for (std::size_t end = cgroups.hierarchy.size(); end != std::string::npos;
         end = directory.find('/', end + 1)) {
      SYNOD_TRY(
          write_kernel_file(disk, {directory.substr(0, end) + "/cgroup.subtree_control", "+pids"}));
    }
  }
  return write_kernel_file(disk, {directory + "/pids.max", std::to_string(processes_max)});
}

}  // namespace synod::agent
