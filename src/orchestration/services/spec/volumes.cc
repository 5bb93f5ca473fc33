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

void read_disk(const Json& persistent, const std::string& where, core::Volume* volume,
               Faults* faults) {
  const std::string_view type = persistent["type"].as_string();
  volume->type = type == "mount"  ? core::DiskType::mount
                 : type == "path" ? core::DiskType::path
                                  : core::DiskType::root;
  if (volume->type == core::DiskType::root && !type.empty() && type != "root") {
    faults->push_back({where + "/type", "must be root, path or mount"});
  }
  if (!says_nothing(persistent["maxSize"])) {
    const double most = plain_quantity("size", persistent["maxSize"]).as_double(-1);
    if (volume->type != core::DiskType::mount) {
      faults->push_back({where + "/maxSize", "needs the type mount"});
    } else if (!(most * 1000 >= static_cast<double>(volume->size_milli) && most <= size_most)) {
      faults->push_back({where + "/maxSize", "must be at least the size"});
    } else {
      volume->size_max_milli = std::llround(most * 1000);
    }
  }
  const Json& constraints = persistent["constraints"];
  if (!says_nothing(constraints) &&
      (!constraints.is_array() || volume->type == core::DiskType::root)) {
    faults->push_back({where + "/constraints", "must be a list, and need the type path or mount"});
  }
  for (const Json& constraint : constraints.items()) {
    using Operator = core::Constraint::Operator;
    const auto& parts = constraint.items();
    const auto op = parts.size() == 3 ? core::operator_from(parts[1].as_string()) : std::nullopt;
    const bool selects =
        op && (*op == Operator::like || *op == Operator::unlike || *op == Operator::is);
    if (!selects || parts[0].as_string() != "path" || parts[2].as_string().empty()) {
      faults->push_back({where + "/constraints",
                         R"(must be like ["path", "LIKE", "/mnt/ssd.*"], or with UNLIKE or IS)"});
      return;
    }
    volume->constraints.push_back({"path", *op, std::string(parts[2].as_string())});
  }
}

Json persistent_to_json(const core::Volume& volume) {
  const char* type = volume.type == core::DiskType::mount  ? "mount"
                     : volume.type == core::DiskType::path ? "path"
                                                           : "root";
  Json json =
      Json::object({{"type", type}, {"size", static_cast<double>(volume.size_milli) / 1000}});
  if (volume.size_max_milli != 0) {
    json.set("maxSize", static_cast<double>(volume.size_max_milli) / 1000);
  }
  Json constraints = Json::array();
  for (const core::Constraint& one : volume.constraints) {
    constraints.push(Json::array().push(one.field).push(core::to_string(one.op)).push(one.value));
  }
  return volume.constraints.empty() ? json : json.set("constraints", std::move(constraints));
}

}  // namespace

core::Volume volume_from(const Json& json, const std::string& where, Faults* faults) {
  const Json& persistent = json["persistent"];
  core::Volume volume;
  volume.path = std::string(json["containerPath"].as_string());
  if (volume.path.empty() || volume.path.contains('/') || volume.path == "." ||
      volume.path == "..") {
    faults->push_back({where + "/containerPath",
                       "of a persistent volume must be a single directory name in the sandbox"});
  }
  if (const std::string_view mode = json["mode"].as_string(); !mode.empty() && mode != "RW") {
    faults->push_back({where + "/mode", "of a persistent volume must be RW"});
  }
  const double size = plain_quantity("size", persistent["size"]).as_double(-1);
  if (!(size >= 1 && size <= size_most)) {
    faults->push_back({where + "/persistent/size", "must be at least 1 MiB", true});
  } else {
    volume.size_milli = std::llround(size * 1000);
  }
  read_disk(persistent, where + "/persistent", &volume, faults);
  reject_unknown_fields(json, where, {"containerPath", "mode", "persistent"}, faults);
  reject_unknown_fields(persistent, where + "/persistent",
                        {"type", "size", "maxSize", "constraints"}, faults);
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

void check_volume_names(const core::App& app, Faults* faults) {
  // A volume's id is APP.INSTANCE.LAUNCH.NAME, and masters require it to be a file name.
  constexpr std::size_t id_size_max = 255;
  constexpr std::size_t id_rest_size_max = 24;
  const auto is_forbidden = [](char c) {
    return c == '\\' || static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
  };
  const char* where = app.pod.empty() ? "/container/volumes" : "/volumes";
  for (const core::Volume& volume : app.volumes) {
    if (std::ranges::any_of(volume.path, is_forbidden)) {
      faults->push_back(
          {where, "must not name a persistent volume with a backslash or a control character"});
    } else if (app.name.size() + volume.path.size() > id_size_max - id_rest_size_max) {
      faults->push_back(
          {where, "has a persistent volume whose name, together with the id, is longer than " +
                      std::to_string(id_size_max - id_rest_size_max) + " bytes"});
    }
  }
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
    volumes.push(Json::object({{"containerPath", volume.path},
                               {"mode", "RW"},
                               {"persistent", persistent_to_json(volume)}}));
  }
  container.set("volumes", std::move(volumes));
  json->set("container", std::move(container));
  json->set("residency", Json::object({{"taskLostBehavior", "WAIT_FOREVER"},
                                       {"relaunchEscalationTimeoutSeconds", 3600}}));
}

}  // namespace synod::services
