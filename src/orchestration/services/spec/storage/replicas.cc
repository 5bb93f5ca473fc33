#include "orchestration/services/spec/storage/replicas.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/replicated.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/unknown_fields.h"
#include "orchestration/services/spec/volumes.h"

namespace synod::services {
namespace {

using Json = json::Value;

constexpr std::int64_t replica_mib_min = 64;

// It can stand unquoted in a `mount` parameter.
bool is_plain_mount_path(std::string_view path) {
  return std::ranges::all_of(path, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || c == '.' || c == '-' || c == '/';
  });
}

// Takes those with two replicas out of `all`.
std::vector<core::Volume> take_replicated(Json::Array* all, Faults* faults) {
  std::vector<core::Volume> taken;
  const Json::Array given = std::exchange(*all, {});
  for (std::size_t i = 0; i < given.size(); ++i) {
    const std::string where = fmt::format("/container/volumes({})", i);
    const Json& replicas = given[i]["persistent"]["replicas"];
    Json volume = given[i];
    if (!says_nothing(replicas)) {
      volume.set("persistent", without_member(given[i]["persistent"], "replicas"));
    }
    if (says_nothing(replicas) || replicas.as_double() == 1) {
      all->push_back(std::move(volume));
      continue;
    }
    taken.push_back(volume_from(volume, where, faults));
    if (replicas.as_double() != 2) {
      faults->push_back({where + "/persistent/replicas", "must be 1 or 2"});
    } else if (taken.back().type != core::DiskType::root) {
      faults->push_back({where + "/persistent/replicas", "needs the type root"});
    }
  }
  return taken;
}

// Turns the entries of `others` that mount `volume` into `parameters`.
void mount_as_named(const core::Volume& volume, const std::string& app, Json::Array* others,
                    Json::Array* parameters, Faults* faults) {
  const std::size_t before = parameters->size();
  for (const Json& other : std::exchange(*others, {})) {
    const std::string source(other["hostPath"].as_string());
    const std::string target(other["containerPath"].as_string());
    const std::string_view mode = other["mode"].as_string();
    if (!(source + "/").starts_with(volume.path + "/")) {
      others->push_back(other);
      continue;
    }
    reject_unknown_fields(other, "/container/volumes", {"containerPath", "hostPath", "mode"},
                          faults);
    if (!is_plain_mount_path(source + target) || (!mode.empty() && mode != "RW" && mode != "RO")) {
      faults->push_back(
          {"/container/volumes",
           "with replicas need the mode RO or RW, and paths of letters, digits and ._-/"});
    }
    const std::string below = source.substr(std::min(source.size(), volume.path.size() + 1));
    // An app's name has no two slashes in a row.
    const std::string mount =
        fmt::format("type=volume,source={}__{},target={}{}{},volume-owner=user", core::as_word(app),
                    volume.path, target, below.empty() ? "" : ",volume-subpath=" + below,
                    mode == "RO" ? ",readonly" : "");
    parameters->push_back(Json::object({{"key", "mount"}, {"value", mount}}));
  }
  if (parameters->size() == before) {
    faults->push_back(
        {"/container/volumes", "need a second entry with the hostPath " + volume.path +
                                   ", because a volume with replicas is not in the sandbox"});
  }
}

Json labels_for_replicas(const Json& given, const core::App& app, std::int64_t size_mib) {
  Json labels = given.is_object() ? given : Json::object();
  for (auto it = app.labels.begin(); !given.is_object() && it != app.labels.end(); ++it) {
    labels.set(it->first, it->second);
  }
  if (given[core::replica_size_label].is_null()) {
    labels.set(core::replica_size_label, std::to_string(std::max(size_mib, replica_mib_min)));
  }
  return given[core::replicas_label].is_null() ? labels.set(core::replicas_label, "2") : labels;
}

}  // namespace

Json with_replicas_expanded(Json change, const core::App& app, const std::string& group,
                            Faults* faults) {
  if (std::ranges::all_of(change["container"]["volumes"].items(), [](const Json& volume) {
        return says_nothing(volume["persistent"]["replicas"]);
      })) {
    return change;
  }
  Json container = change["container"];
  Json::Array others = container["volumes"].items();
  const std::vector<core::Volume> replicated = take_replicated(&others, faults);
  Json docker = container["docker"];
  if (!replicated.empty() && (!docker.is_object() || container["type"].as_string() == "MESOS")) {
    faults->push_back({"/container/volumes", "with replicas need an image and the type DOCKER"});
  } else if (!replicated.empty()) {
    const std::string_view id = change["id"].as_string();
    const std::string name = id.empty() ? app.name : core::absolute_name(id, group);
    Json::Array parameters = docker["parameters"].items();
    std::int64_t size_mib = 0;
    for (const core::Volume& volume : replicated) {
      mount_as_named(volume, name, &others, &parameters, faults);
      size_mib += (volume.size_milli + 999) / 1000;
    }
    container.set("docker", docker.set("parameters", std::move(parameters)));
    change.set("labels", labels_for_replicas(change["labels"], app, size_mib));
    if (const std::string_view lost = change["residency"]["taskLostBehavior"].as_string();
        lost.empty() || lost == "WAIT_FOREVER") {
      change = without_member(change, "residency");
    }
    change.set("stableIdentity", true);  // so a second instance cannot share the volume
  }
  return change.set("container", container.set("volumes", std::move(others)));
}

}  // namespace synod::services
