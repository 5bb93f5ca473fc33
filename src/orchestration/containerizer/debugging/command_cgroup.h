// The cgroup of the commands that are run beside a task, such as by `exec` and `cp`. It is outside
// the task's and has limits as large, so that no command can get the task killed for memory.
#pragma once

#include <string>

#include "orchestration/containerizer/cgroups.h"

namespace synod::containerizer {

// Below the group of the task's tools, beside its debug containers.
inline constexpr char commands_group[] = "/commands";

// Empty without a memory controller. Under v1 a command leaves only that one of the task's groups.
CgroupPlan plan_command_cgroup(const Cgroups& cgroups, const std::string& container_id,
                               const CgroupLimits& limits);

// The directory that limits the memory of a container, or of a group that is named like one.
std::string memory_directory(const Cgroups& cgroups, const std::string& container_id);

}  // namespace synod::containerizer
