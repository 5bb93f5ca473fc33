#include "orchestration/containerizer/debugging/command_cgroup.h"

namespace synod::containerizer {

CgroupPlan plan_command_cgroup(const Cgroups& cgroups, const std::string& container_id,
                               const CgroupLimits& limits) {
  if (!cgroups.memory) {
    return {};
  }
  const std::string tools = container_id + tools_group_suffix;
  if (cgroups.version == CgroupVersion::v1) {
    Cgroups memory = cgroups;
    memory.cpu = memory.freezer = false;
    return plan_cgroups(memory, tools + commands_group, limits);
  }
  CgroupPlan plan = plan_cgroups(cgroups, tools + commands_group, limits);
  const CgroupLimits weight{.cpus_milli = limits.cpus_milli, .gives_way = limits.gives_way};
  plan.writes.insert_range(plan.writes.begin(), plan_group_cgroups(cgroups, tools, weight).writes);
  return plan;
}

std::string memory_directory(const Cgroups& cgroups, const std::string& container_id) {
  return plan_cgroups(cgroups, container_id, {}).directories.back();
}

}  // namespace synod::containerizer
