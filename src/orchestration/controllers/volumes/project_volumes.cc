#include "orchestration/controllers/volumes/project_volumes.h"

#include <algorithm>
#include <set>

#include "orchestration/services/core/names.h"

namespace synod::services::volume_ops {

bool record_project_volumes(const core::Core::Entry& entry, std::int64_t now_ms, Records* records) {
  constexpr std::size_t recorded_max = 1000;  // they share a znode with the operations
  constexpr std::size_t names_size_max = 300;
  const core::App& app = entry.app;
  if (app.keeps != core::Keeps::volumes || app.global || !app.labels.contains("compose.project")) {
    return false;
  }
  std::set<std::string> homes;
  for (const auto& [index, instance] : entry.instances) {
    if (!instance.home.empty() && !instance.home_is_new) {
      homes.insert(instance.home);
    }
  }
  if (homes.size() != 1) {  // replicas of a stack have a copy each
    return false;
  }
  bool has_changed = false;
  auto& all = records->project_volumes;
  const StatefulApp stateful = stateful_app_of(entry);
  for (const AppVolume& volume : stateful.volumes) {
    const std::pair key("/" + core::group_of(app.name), volume.name);
    if (volume.is_named && key.first.size() + key.second.size() <= names_size_max &&
        all[key].agent_id != *homes.begin()) {
      all[key] = {*homes.begin(), now_ms};
      has_changed = true;
    }
  }
  while (all.size() > recorded_max) {
    all.erase(
        std::ranges::min_element(all, {}, [](const auto& one) { return one.second.since_ms; }));
  }
  return has_changed;
}

}  // namespace synod::services::volume_ops
