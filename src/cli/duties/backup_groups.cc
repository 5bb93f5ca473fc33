#include "cli/duties/backup_groups.h"

#include <ranges>

#include "orchestration/controllers/volumes/core/groups.h"

namespace synod::cli {

std::vector<std::set<std::string>> backup_groups(const std::map<std::string, AppVolumes>& owners) {
  std::vector<services::volume_ops::WritingUse> uses;
  for (const auto& [name, own] : owners) {
    // On no node, a name stands for the owner's backup as a whole.
    const bool is_part = owners.contains(own.saved_with);
    uses.push_back({name, {"", is_part ? own.saved_with : name}});
    if (is_part || !can_join_copy(own)) {
      continue;
    }
    for (const auto& volume : own.volumes) {
      if (own.written.contains(volume) || !volume.first.starts_with('/')) {
        uses.push_back({name, {volume.second, volume.first}});
      }
    }
    for (const auto& [job, agent] : own.jobs) {
      uses.push_back({name, {agent, "job " + job}});
    }
  }
  const auto groups = services::volume_ops::group_volumes(uses);
  return {std::from_range,
          std::views::transform(groups, &services::volume_ops::VolumeGroup::writers)};
}

}  // namespace synod::cli
