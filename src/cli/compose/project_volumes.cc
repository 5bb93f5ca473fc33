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

// An agent may measure or delete a large volume before it answers.
constexpr Duration volume_answer_timeout = Duration::seconds(1800);

Result<json::Value> ask_about_volumes(Session& session, const ClusterView& view,
                                      const std::string& agent_id, const char* method,
                                      const std::string& query) {
  http::Request request;
  request.method = method;
  request.target = "/synod/v1/agents/" + agent_id + "/synod/v1/volumes" + query;
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   session.call(view.master_leader(), std::move(request), volume_answer_timeout));
  if (auto denial = denial_of(answer, session.proof())) {
    return *std::move(denial);
  }
  if (answer.status != 200) {
    return Error{ErrorCode::io, sentence_of(answer)};
  }
  return json::parse(answer.body);
}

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

class ClusterVolumes {
 public:
  ClusterVolumes(Session& session, const Target& target, const ClusterView& view)
      : session_(session), view_(view), client_(session, target, view) {}

  // The last failure, if an agent did not list its volumes.
  Status list(compose::VolumeFacts* facts) {
    Status listed;
    for (const json::Value& agent : client_.agents()) {
      const std::string id(agent["id"].as_string());
      const auto held = client_.reachable_agent(id).is_null()
                            ? Error{ErrorCode::unreachable, "it cannot be reached"}
                            : volumes_held_by(session_, view_, id);
      if (held.ok()) {
        facts->held.insert(facts->held.end(), held->begin(), held->end());
      } else {
        listed = with_context(fmt::format("volumes may be left on {}", agent["name"].as_string()),
                              held.error());
      }
    }
    return listed;
  }

  std::string agent_of(const compose::HeldVolume& volume) const {
    return std::string(client_.reachable_agent(volume.agent_id)["name"].as_string());
  }

  // The agent decides whether it is the group's.
  Status remove(const compose::HeldVolume& volume, const std::string& group) {
    const auto answer =
        ask_about_volumes(session_, view_, volume.agent_id, "DELETE",
                          "?volume=" + http::percent_encode("volumes/" + volume.name) +
                              "&group=" + http::percent_encode(group));
    if (!answer.ok()) {
      return with_context("agent " + agent_of(volume), answer.error());
    }
    if (const std::string_view owner = (*answer)["kept_for"].as_string(); !owner.empty()) {
      fmt::print(" the volume {} on {} belongs to {} and is kept\n", volume.name, agent_of(volume),
                 owner);
    } else {
      fmt::print(" the volume {} was removed from {}\n", volume.name, agent_of(volume));
    }
    return {};
  }

 private:
  Session& session_;
  const ClusterView& view_;
  VolumeClient client_;
};

}  // namespace

Result<std::vector<compose::HeldVolume>> volumes_held_by(Session& session, const ClusterView& view,
                                                         const std::string& agent_id) {
  SYNOD_TRY_ASSIGN(const json::Value listed, ask_about_volumes(session, view, agent_id, "GET", ""));
  constexpr std::string_view named = "volumes/";
  std::vector<compose::HeldVolume> held;
  for (const json::Value& one : listed["volumes"].items()) {
    if (const std::string_view path = one["volume"].as_string(); path.starts_with(named)) {
      held.push_back({agent_id, std::string(path.substr(named.size())),
                      std::string(one["owner"].as_string()),
                      std::string(one["namespace"].as_string())});
    }
  }
  return held;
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
  compose::VolumeFacts facts;
  if (const auto view = read_cluster_view(session, target); view.ok()) {
    static_cast<void>(ClusterVolumes(session, target, *view).list(&facts));
  }
  for (const compose::HeldVolume& volume : facts.held) {
    if (const auto service = untied.find(volume.owner); service != untied.end()) {
      found.insert(service->second);
    }
  }
  return found;
}

Status remove_volumes(Session& session, const Target& target, OpenProject open,
                      json::Value::Array deployed, const std::set<std::string>& services) {
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session, target));
  ClusterVolumes volumes(session, target, view);
  compose::VolumeFacts facts{std::move(deployed), {}};
  Status listed = volumes.list(&facts);
  const std::set<std::string> plain_names = declared_volumes(open.project);
  compose::name_volumes(&open.project, open.group, facts, compose::Unowned::leave);
  const std::set<std::string> names = declared_volumes(open.project);
  SYNOD_TRY_ASSIGN(const json::Value::Array remaining, list_apps(session, target));
  for (const compose::HeldVolume& volume : facts.held) {
    const bool is_anonymous = volume.owner.starts_with(open.group + ":") &&
                              services.contains(volume.owner.substr(open.group.size() + 1));
    if (!is_anonymous && !names.contains(volume.name)) {
      if (plain_names.contains(volume.name) && volume.owner.empty()) {
        fmt::print(" the volume {} on {} may be another project's and is kept\n", volume.name,
                   volumes.agent_of(volume));
      }
    } else if (const auto users = apps_that_mount(remaining, volume.name); !users.empty()) {
      fmt::print(" the volume {} is kept for {}\n", volume.name, fmt::join(users, ", "));
    } else {
      SYNOD_TRY(volumes.remove(volume, open.group));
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
