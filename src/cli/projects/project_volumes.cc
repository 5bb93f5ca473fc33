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

std::map<std::string, std::string> unreplicated_volumes(Session& session, const Target& target,
                                                        const OpenProject& open,
                                                        const compose::Translation& translation) {
  std::map<std::string, std::string> services;  // by the owner of their anonymous volumes
  for (const compose::ServiceApp& one : translation.apps) {
    if (one.app["labels"]["synod.storage.replicas"].as_string() == "2" ||
        one.app["unreachableStrategy"]["replaceAfterSeconds"].as_int() != 0) {
      services[open.group + ":" + compose::id_of(one.service)] = one.service;
    }
  }
  std::map<std::string, std::string> found;
  if (services.empty()) {
    return found;
  }
  for (const compose::HeldVolume& volume : list_held_volumes(session, target)) {
    if (const auto service = services.find(volume.owner); service != services.end()) {
      found.emplace(volume.name, service->second);
    }
  }
  return found;
}

}  // namespace synod::cli
