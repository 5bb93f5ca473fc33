#include "orchestration/services/spec/volumes.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/quantities.h"
#include "orchestration/services/spec/unknown_fields.h"

namespace synod::services {
namespace {

using Json = json::Value;

constexpr double size_most = 1e9;  // MiB

bool is_persistent(const Json& volume) { return !says_nothing(volume["persistent"]); }

}  // namespace

core::Volume volume_from(const Json& json, const std::string& where, Faults* faults) {
  const Json& persistent = json["persistent"];
  core::Volume volume;
  volume.path = std::string(json["containerPath"].as_string());
  if (volume.path.empty() || volume.path.find('/') != std::string::npos || volume.path == "." ||
      volume.path == "..") {
    faults->push_back({where + "/containerPath",
                       "of a persistent volume must be a single directory name in the sandbox"});
  }
  if (const std::string_view mode = json["mode"].as_string(); !mode.empty() && mode != "RW") {
    faults->push_back({where + "/mode", "of a persistent volume must be RW"});
  }
  if (const std::string_view type = persistent["type"].as_string();
      !type.empty() && type != "root") {
    faults->push_back({where + "/persistent/type", "must be root: other disks are not supported"});
  }
  const double size = plain_quantity("size", persistent["size"]).as_double(-1);
  if (!(size >= 1 && size <= size_most)) {
    faults->push_back({where + "/persistent/size", "must be at least 1 MiB", true});
  } else {
    volume.size_milli = std::llround(size * 1000);
  }
  reject_unknown_fields(json, where, {"containerPath", "mode", "persistent"}, faults);
  reject_unknown_fields(persistent, where + "/persistent", {"type", "size"}, faults);
  return volume;
}

std::vector<core::Volume> volumes_from(const Json& container, Faults* faults) {
  std::vector<core::Volume> volumes;
  std::set<std::string> paths;
  const auto& all = container["volumes"].items();
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!is_persistent(all[i])) {
      continue;
    }
    const std::string where = "/container/volumes(" + std::to_string(i) + ")";
    volumes.push_back(volume_from(all[i], where, faults));
    if (!paths.insert(volumes.back().path).second) {
      faults->push_back({where + "/containerPath", "is already used by another volume"});
    }
  }
  return volumes;
}

Json without_volumes(const Json& container) {
  Json rest = Json::object();
  bool says_more = false;
  for (const auto& [name, value] : container.members()) {
    if (name != "volumes") {
      rest.append_member(name, value);
      says_more = says_more || (name != "type" && !says_nothing(value));
      continue;
    }
    Json others = Json::array();
    for (const Json& volume : value.items()) {
      if (!is_persistent(volume)) {
        others.push(volume);
      }
    }
    says_more = says_more || !others.items().empty();
    rest.append_member(name, std::move(others));
  }
  return says_more ? rest : Json();
}

void check_residency(const Json& residency, const core::App& app, Faults* faults) {
  if (app.volumes.empty()) {
    faults->push_back({"/residency", "is valid only with persistent volumes"});
  }
  const std::string_view lost = residency["taskLostBehavior"].as_string();
  if (!lost.empty() && lost != "WAIT_FOREVER") {
    faults->push_back({"/residency/taskLostBehavior",
                       "must be WAIT_FOREVER: an instance never leaves its volume"});
  }
  reject_unknown_fields(residency, "/residency",
                        {"taskLostBehavior", "relaunchEscalationTimeoutSeconds"}, faults);
}

void write_volumes(const core::App& app, Json* json) {
  if (app.volumes.empty()) {
    return;
  }
  Json container =
      (*json)["container"].is_object() ? (*json)["container"] : Json::object({{"type", "MESOS"}});
  Json volumes = Json::array();
  for (const Json& other : container["volumes"].items()) {
    volumes.push(other);
  }
  for (const core::Volume& volume : app.volumes) {
    const double size = static_cast<double>(volume.size_milli) / 1000;
    volumes.push(Json::object({{"containerPath", volume.path},
                               {"mode", "RW"},
                               {"persistent", Json::object({{"type", "root"}, {"size", size}})}}));
  }
  container.set("volumes", std::move(volumes));
  json->set("container", std::move(container));
  json->set("residency", Json::object({{"taskLostBehavior", "WAIT_FOREVER"},
                                       {"relaunchEscalationTimeoutSeconds", 3600}}));
}

}  // namespace synod::services
