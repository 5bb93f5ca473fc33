#include "cli/projects/project_volumes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/data/volume_client.h"
#include "orchestration/compose/service.h"

namespace synod::cli {

HeldVolumes list_held_volumes(Session& session, const Target& target, bool measures) {
  HeldVolumes found;
  const auto listed = list_stored_volumes(session, target, "", measures);
  if (!listed.ok()) {
    found.listed = with_context("the volumes are not known", listed.error());
    return found;
  }
  found.is_complete = found.sees_all = (*listed)["sees_all"].as_bool();
  for (const auto& [id, has_overlay] : (*listed)["overlays"].members()) {
    found.overlays[id] = has_overlay.as_bool();
  }
  for (const json::Value& agent : (*listed)["unlisted"].items()) {
    for (const json::Value& volume : agent["volumes"].items()) {
      const std::string id(agent["agent_id"].as_string());
      found.absent.push_back({id, std::string(volume["name"].as_string()),
                              std::string(volume["project"].as_string()), ""});
      found.agent_names[id] = agent["agent"].as_string();
    }
    found.is_complete = found.is_complete && !agent["reachable"].as_bool();
    found.listed = Error{ErrorCode::unreachable,
                         fmt::format("the volumes on {} are not known: {}",
                                     agent["agent"].as_string(), agent["message"].as_string())};
  }
  std::set<std::string_view> current;
  for (const json::Value& row : (*listed)["volumes"].items()) {
    if (row["copy"].as_string() == "current") {
      current.insert(row["name"].as_string());
    }
  }
  std::set<std::pair<std::string, std::string>> seen;  // a row stands for each instance
  for (const json::Value& row : (*listed)["volumes"].items()) {
    const auto text = [&row](const char* name) { return std::string(row[name].as_string()); };
    const bool is_superseded = text("copy") == "deleting" ||
                               (text("copy") == "set_aside" && current.contains(text("name")));
    if (text("path").starts_with("volumes/") && !is_superseded &&
        seen.emplace(text("agent_id"), text("name")).second) {
      found.held.push_back({text("agent_id"), text("name"), text("project"), text("namespace"),
                            row["changed_at_ms"].as_int(), text("project_name")});
      found.agent_names[text("agent_id")] = text("agent");
    }
  }
  return found;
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
  const HeldVolumes volumes = list_held_volumes(session, target);
  for (const compose::HeldVolume& volume : volumes.held) {
    if (const auto service = untied.find(volume.owner); service != untied.end()) {
      found.insert(service->second);
    }
  }
  return found;
}

}  // namespace synod::cli
