#include "cli/projects/project_volumes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/data/volume_client.h"
#include "orchestration/compose/service.h"
#include "orchestration/controllers/projects/core/planning.h"

namespace synod::cli {

std::vector<compose::HeldVolume> list_held_volumes(Session& session, const Target& target) {
  const json::Value listing = list_stored_volumes(session, target, "", false).value_or({});
  std::vector<compose::HeldVolume> all = projects::held_volumes(listing);
  std::ranges::move(projects::absent_volumes(listing), std::back_inserter(all));
  return all;
}

std::set<std::string> untied_services_with_data(Session& session, const Target& target,
                                                const OpenProject& open,
                                                const compose::Placement& placement) {
  const auto ties = [](const compose::Node& mount) {
    return mount["type"].text == "volume" && !compose::is_true(mount["read_only"]);
  };
  std::map<std::string, std::string> untied;  // by the owner of their anonymous volumes
  for (const compose::Node& service : open.project.model["services"].children) {
    if (!placement.pins.contains(service.key) && !compose::is_global(service) &&
        std::ranges::none_of(compose::mounts_of(open.project, service), ties)) {
      untied[open.group + ":" + compose::id_of(service.key)] = service.key;
    }
  }
  std::set<std::string> found;
  if (untied.empty()) {
    return found;
  }
  for (const compose::HeldVolume& volume : list_held_volumes(session, target)) {
    if (const auto service = untied.find(volume.owner); service != untied.end()) {
      found.insert(service->second);
    }
  }
  return found;
}

}  // namespace synod::cli
