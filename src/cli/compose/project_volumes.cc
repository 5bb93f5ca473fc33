#include "cli/compose/project_volumes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/client/rights_client.h"
#include "cli/compose/survey.h"
#include "cli/data/volume_client.h"
#include "orchestration/compose/service.h"

namespace synod::cli {
namespace {

std::set<std::string> declared_volumes(const compose::Project& project) {
  std::set<std::string> names;
  for (const compose::Node& volume : project.model["volumes"].children) {
    if (!compose::is_true(volume["external"])) {
      names.insert(volume["name"].text);
    }
  }
  return names;
}

std::vector<std::string> apps_that_mount(const json::Value::Array& apps, const std::string& name) {
  std::vector<std::string> ids;
  for (const json::Value& app : apps) {
    if (compose::volumes_of_app(app).contains(name)) {
      ids.emplace_back(app["id"].as_string());
    }
  }
  return ids;
}

bool is_anonymous_volume(const compose::HeldVolume& volume, const OpenProject& open,
                         const std::set<std::string>& services) {
  return (volume.project.empty() || volume.project == open.project.name) &&
         volume.owner.starts_with(open.group + ":") &&
         services.contains(volume.owner.substr(open.group.size() + 1));
}

// The agent decides whether it is the group's.
Status remove_held(Session& session, const Target& target, const compose::HeldVolume& volume,
                   const std::string& agent, const std::string& group) {
  const auto answer =
      remove_stored_volume(session, target, volume.agent_id, "volumes/" + volume.name, group);
  if (!answer.ok()) {
    return with_context("agent " + agent, answer.error());
  }
  if (const std::string_view owner = (*answer)["kept_for"].as_string(); !owner.empty()) {
    fmt::print(" the volume {} on {} belongs to {} and is kept\n", volume.name, agent, owner);
  } else {
    fmt::print(" the volume {} was removed from {}\n", volume.name, agent);
  }
  return {};
}

}  // namespace

HeldVolumes list_held_volumes(Session& session, const Target& target) {
  HeldVolumes found;
  const auto listed = list_stored_volumes(session, target);
  if (!listed.ok()) {
    found.listed = with_context("the volumes are not known", listed.error());
    return found;
  }
  found.is_complete = (*listed)["sees_all"].as_bool();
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
  std::set<std::pair<std::string, std::string>> seen;  // a row stands for each instance
  for (const json::Value& row : (*listed)["volumes"].items()) {
    const auto text = [&row](const char* name) { return std::string(row[name].as_string()); };
    if (text("path").starts_with("volumes/") &&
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

Status check_volume_removal(Session& session, const Target& target, OpenProject open,
                            const json::Value::Array& deployed, const json::Value::Array& apps,
                            const std::set<std::string>& services) {
  const compose::VolumeFacts facts{deployed, list_held_volumes(session, target).held};
  compose::name_volumes(&open.project, open.group, facts, compose::Unowned::leave);
  const std::set<std::string> names = declared_volumes(open.project);
  for (const compose::HeldVolume& volume : facts.held) {
    if ((names.contains(volume.name) || is_anonymous_volume(volume, open, services)) &&
        apps_that_mount(deployed, volume.name) == apps_that_mount(apps, volume.name)) {
      const auto answer = remove_stored_volume(session, target, volume.agent_id,
                                               "volumes/" + volume.name, open.group, true);
      if (!answer.ok() && answer.error().code == ErrorCode::permission_denied) {
        return with_context("nothing was deleted: volume " + volume.name, answer.error());
      }
    }
  }
  return session.interrupted() ? Error{ErrorCode::closed, "interrupted"} : Status();
}

Status remove_volumes(Session& session, const Target& target, OpenProject open,
                      json::Value::Array deployed, const std::set<std::string>& services) {
  HeldVolumes volumes = list_held_volumes(session, target);
  const compose::VolumeFacts facts{std::move(deployed), volumes.held};
  const Status& listed = volumes.listed;
  const std::set<std::string> plain_names = declared_volumes(open.project);
  compose::name_volumes(&open.project, open.group, facts, compose::Unowned::leave);
  const std::set<std::string> names = declared_volumes(open.project);
  SYNOD_TRY_ASSIGN(const json::Value::Array remaining, list_apps(session, target));
  for (const compose::HeldVolume& volume : facts.held) {
    if (!is_anonymous_volume(volume, open, services) && !names.contains(volume.name)) {
      if (plain_names.contains(volume.name) && volume.owner.empty()) {
        fmt::print(" the volume {} on {} may be another project's and is kept\n", volume.name,
                   volumes.agent_names[volume.agent_id]);
      }
    } else if (const auto users = apps_that_mount(remaining, volume.name); !users.empty()) {
      fmt::print(" the volume {} is kept for {}\n", volume.name, fmt::join(users, ", "));
    } else {
      SYNOD_TRY(
          remove_held(session, target, volume, volumes.agent_names[volume.agent_id], open.group));
    }
  }
  for (const compose::HeldVolume& volume : volumes.absent) {
    if (volume.owner == open.group &&
        (names.contains(volume.name) || plain_names.contains(volume.name)) &&
        apps_that_mount(remaining, volume.name).empty()) {
      SYNOD_TRY(ask_scheduler(
          session, target, "DELETE",
          fmt::format("/synod/v1/stored-volumes?forget=true&agent_id={}&volume=volumes/{}&group={}",
                      http::percent_encode(volume.agent_id), http::percent_encode(volume.name),
                      http::percent_encode(open.group))));
      fmt::print(" the volume {} stays on {}, but `up` no longer needs it\n", volume.name,
                 volumes.agent_names[volume.agent_id]);
    }
  }
  if (!listed.ok() && open.project.model["volumes"].children.empty()) {
    // It may have no volume at all.
    fmt::print(stderr, " warning: anonymous {}\n", listed.error().message);
    return {};
  }
  return listed;
}

}  // namespace synod::cli
