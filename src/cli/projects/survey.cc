#include "cli/projects/survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/projects/portable_files.h"
#include "cli/projects/project_volumes.h"
#include "orchestration/compose/deployed/directories.h"
#include "orchestration/compose/deployed/identity.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "orchestration/controllers/projects/core/project.h"
#include "server/calls/services_client.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// A new master knows nothing of an agent or its volumes until it registers again. Those that are up
// do so within seconds; a project that was placed meanwhile could miss its data.
Result<ClusterView> view_after_recovery(Session& session, const Target& target) {
  const Instant end = session.lane().now() + Duration::seconds(10);
  for (;;) {
    SYNOD_TRY_ASSIGN(ClusterView view, read_cluster_view(session, target));
    const bool is_recovering = std::ranges::any_of(
        view.json["agents"].items(),
        [](const Json& agent) { return agent["state"].as_string() == "recovering"; });
    if (!is_recovering || session.lane().now() >= end) {
      return view;
    }
    if (!session.wait(Duration::millis(200))) {
      return Error{ErrorCode::closed, "interrupted"};
    }
  }
}

// Of several copies of a volume, the newest counts.
HeldVolumes list_with_ages(Session& session, const Target& target, const OpenProject& open) {
  HeldVolumes volumes = list_held_volumes(session, target);
  std::set<std::string> names;
  const auto is_copy = [&](const compose::HeldVolume& one) {  // its name may begin with a group
    const auto is_it = [&one](const compose::Node& own) {
      return one.name.ends_with(own["name"].text);
    };
    return std::ranges::any_of(open.project.model["volumes"].children, is_it) &&
           !names.insert(one.name).second;
  };
  if (std::ranges::any_of(volumes.held, is_copy)) {
    // Only the ages: this listing tells of no overlays.
    if (HeldVolumes measured = list_held_volumes(session, target, true); measured.listed.ok()) {
      volumes.held = std::move(measured.held);
    }
  }
  return volumes;
}

void note_volumes_on(const std::string& id, const OpenProject& open, compose::Agent* agent,
                     Survey* survey) {
  std::set<std::string> owners;
  for (const compose::HeldVolume& volume : survey->volumes.held) {
    if (volume.agent_id == id) {
      agent->volumes[volume.name] = volume.changed_at_ms;
      owners.insert(volume.owner);
    }
  }
  for (auto& [service, storage] : survey->facts.storage) {
    if (owners.contains(open.group + ":" + compose::id_of(service))) {
      storage.anonymous_on.insert(agent->pin.value);
    }
  }
}

void ask_agents(Session& session, const Target& target, const OpenProject& open, Survey* survey) {
  std::set<std::string> machines;
  for (const compose::Agent& agent : survey->facts.agents) {
    machines.insert(agent.machine);
  }
  std::set<std::string> warnings;
  const bool has_volumes = !open.project.model["volumes"].children.empty();
  // A new service may have had anonymous ones.
  const bool has_new =
      std::ranges::any_of(open.project.model["services"].children, [&](const compose::Node& one) {
        return !survey->facts.deployed.contains(one.key) &&
               one["labels"][compose::oneoff_label].is_null();
      });
  const HeldVolumes volumes = has_volumes || has_new || machines.size() > 1
                                  ? list_with_ages(session, target, open)
                                  : HeldVolumes();
  survey->volumes.held = volumes.held;
  survey->volumes.is_complete = !has_volumes || volumes.is_complete;
  for (const compose::HeldVolume& volume : volumes.absent) {
    const std::string& agent = volumes.agent_names.at(volume.agent_id);
    const auto is_back = [&](const compose::HeldVolume& one) {  // under a new ID
      return one.name == volume.name && volumes.agent_names.at(one.agent_id) == agent;
    };
    if (volume.owner == open.group && std::ranges::none_of(volumes.held, is_back)) {
      survey->absent_volumes[volume.name] = agent;
    }
  }
  if (has_volumes && !volumes.listed.ok() && survey->facts.deployed.empty() &&
      survey->facts.agents.size() > 1) {
    warnings.insert("data from before a `synod down -f` may not be found: " +
                    volumes.listed.error().message);
  }
  const bool is_new = survey->facts.deployed.empty() &&
                      std::ranges::none_of(volumes.held, [&](const compose::HeldVolume& one) {
                        return one.owner.starts_with(open.group + ":");
                      });
  for (std::size_t i = 0; i < survey->facts.agents.size(); ++i) {
    compose::Agent& agent = survey->facts.agents[i];
    const Json& row = survey->view.json["agents"].items()[i];
    const std::string id(row["id"].as_string());
    const std::string_view state = row["state"].as_string();
    agent.has_overlay = open.flags.spreads;
    if (state != "active" && state != "draining" && state != "deactivated") {
      continue;
    }
    if (!volumes.overlays.empty()) {
      // Up to 0.6.0 a team's project stayed on one machine, which now has its files.
      const bool may_span = volumes.sees_all || open.spans || is_new;
      agent.is_active = agent.is_active && volumes.overlays.contains(id);
      agent.has_overlay |= may_span && agent.is_active && volumes.overlays.at(id);
    } else if (machines.size() > 1 && !agent.has_overlay) {
      const auto about = ask_master(session, target, "/synod/v1/agents/" + id + "/synod/v1/agent");
      // A missing answer must not move a project's containers to one machine.
      agent.has_overlay = about.ok() ? (*about)["overlay"].as_bool() : open.spans;
      if (!about.ok() && !open.spans) {
        warnings.insert("cannot ask the agents whether they have an overlay; if so, give --spread");
      }
    }
    note_volumes_on(id, open, &agent, survey);
  }
  survey->warnings.assign(warnings.begin(), warnings.end());
}

Status find_homes(Session& session, const Target& target, const OpenProject& open, Survey* survey) {
  SYNOD_TRY_ASSIGN(const Json live, ask_services(session, target, ""));
  const Json::Array& agents = survey->view.json["agents"].items();
  for (const Json& app : live["apps"].items()) {
    const Json id = "/" + std::string(app["name"].as_string());
    const auto own = std::ranges::find(survey->apps, id, [](const Json& one) { return one["id"]; });
    if (own == survey->apps.end() || !is_of_project(*own, open)) {
      continue;
    }
    const std::string service((*own)["labels"][compose::service_label].as_string());
    auto& storage = survey->facts.storage[service];
    for (const Json& instance : app["tasks"].items()) {
      const std::string_view name = instance["name"].as_string();
      const auto agent = std::ranges::find(agents, instance["agent_id"],
                                           [](const Json& one) { return one["id"]; });
      if (instance["stays"].as_bool() && agent != agents.end()) {
        storage.homes[compose::read_integer(name.substr(name.rfind('.') + 1)).value_or(1)] =
            pin_of(*agent);
      }
    }
    if (!storage.homes.empty() && !survey->facts.deployed[service] &&
        compose::writes_to_directories(*own)) {
      survey->facts.directories[service] = storage.homes.begin()->second.value;
    }
  }
  return {};
}

std::map<std::string, std::string> by_service(const compose::Project& project, const Json& by_id) {
  std::map<std::string, std::string> found;
  for (const auto& [id, value] : by_id.members()) {
    std::string name = id;
    for (const compose::Node& service : project.model["services"].children) {
      const bool is_one_off = !service["labels"][compose::oneoff_label].is_null();
      const std::string own =
          service.key.substr(0, is_one_off ? service.key.rfind("-run-") : std::string::npos);
      name = compose::id_of(own) == id ? own : name;
    }
    found[name] = value.as_string();
  }
  return found;
}

// The coordinators are listed also while they are down.
void mark_managers(Survey* survey) {
  std::set<std::string> machines;
  for (const char* role : {"coordinators", "masters"}) {
    for (const Json& server : survey->view.json[role].items()) {
      machines.insert(
          ports::parse_host_port(std::string(server["address"].as_string()), 0).value_or({}).host);
    }
  }
  for (compose::Agent& agent : survey->facts.agents) {
    agent.is_manager = machines.contains(agent.machine);
  }
}

// Compose rejects a missing one, but 0.5.0 has accepted it.
void warn_of_external_volumes(const OpenProject& open, Survey* survey) {
  std::set<std::string> known;
  for (const compose::HeldVolume& volume : survey->volumes.held) {
    known.insert(volume.name);
  }
  if (!survey->volumes.is_complete) {
    for (const Json& app : survey->apps) {
      known.merge(compose::volumes_of_app(app));
    }
  }
  for (const compose::Node& volume : open.project.model["volumes"].children) {
    if (compose::is_true(volume["external"]) && !known.contains(volume["name"].text)) {
      survey->warnings.push_back(volume.where + ": the external volume " + volume.key +
                                 (survey->volumes.is_complete
                                      ? " was not found on any agent, and will be created empty; "
                                        "`synod volume import` fills it"
                                      : " will be created empty if it does not exist; the agents' "
                                        "volumes cannot be listed"));
    }
  }
}

}  // namespace

compose::Pin pin_of(const Json& agent) {
  const std::string name(agent["attributes"]["name"].as_string());
  return name.empty() ? compose::Pin{"hostname", std::string(agent["hostname"].as_string())}
                      : compose::Pin{"name", name};
}

compose::Agent agent_of(const Json& view, Session& session) {
  compose::Agent agent;
  agent.pin = pin_of(view);
  agent.hostname = view["hostname"].as_string();
  agent.id_and_name = fmt::format("{} {}", view["id"].as_string(), view["name"].as_string());
  agent.machine =
      ports::parse_host_port(std::string(view["address"].as_string()), 0).value_or({}).host;
  agent.is_active = view["state"].as_string() == "active";
  agent.is_local = ports::is_loopback({agent.machine, 0}) ||
                   std::ranges::count(session.machine().network().local_addresses(), agent.machine,
                                      &ports::Address::host) != 0;
  return agent;
}

Result<Json> ask_scheduler(Session& session, const Target& target, const std::string& method,
                           const std::string& path) {
  http::Request request;
  request.method = method;
  request.target = path;
  SYNOD_TRY_ASSIGN(const http::Response answer, call_services(session, target, std::move(request)));
  if (answer.status / 100 != 2) {
    return Error{answer.status == 404 ? ErrorCode::not_found : ErrorCode::refused,
                 message_of(answer)};
  }
  return json::parse(answer.body, {.size_bytes_max = SIZE_MAX, .values_max = SIZE_MAX});
}

Result<Json::Array> list_apps(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const Json listed, ask_scheduler(session, target, "GET", "/v2/apps"));
  return listed["apps"].items();
}

bool is_of_project(const Json& app, const OpenProject& open) {
  return projects::key_of(app) == open.key();
}

Result<Json::Array> identify_project(Session& session, const Target& target, OpenProject* open) {
  SYNOD_TRY_ASSIGN(Json::Array all, list_apps(session, target));
  const std::string& name = open->project.name;
  const auto stored = ask_scheduler(session, target, "GET",
                                    "/synod/v1/projects?like=" + http::percent_encode(name));
  if (!stored.ok() && stored.error().code != ErrorCode::not_found) {
    return stored.error();
  }
  projects::Projects known;
  for (const Json& row : stored.ok() ? (*stored)["projects"].items() : Json::Array()) {
    known.insert(projects::project_from(row));
  }
  projects::adopt(all, &known);
  open->group = open->flags.group.empty() ? projects::group_for(known, name) : open->group;
  open->spans = known[{open->group, name}].spans;
  open->was_portable = known[open->key()].is_portable;
  open->volume_paths = known[open->key()].volume_paths;
  for (const Json& row : stored.ok() ? (*stored)["projects"].items() : Json::Array()) {
    if (projects::project_from(row).first == open->key()) {
      open->directories = by_service(open->project, row["directories"]);
    }
  }
  Json::Array apps;
  std::ranges::copy_if(all, std::back_inserter(apps),
                       [open](const Json& app) { return is_of_project(app, *open); });
  // Becoming a stack replaces all containers, and costs their files.
  const bool infers_stack =
      apps.empty() ? !open->flags.is_compose_verb : std::ranges::any_of(apps, compose::is_of_stack);
  if (!infers_stack && !open->flags.is_stack) {
    open->why_a_stack.clear();
  }
  return all;
}

Result<Survey> survey_cluster(Session& session, const Target& target, OpenProject* project) {
  Survey survey;
  SYNOD_TRY_ASSIGN(survey.apps, identify_project(session, target, project));
  SYNOD_TRY(view_after_recovery(session, target));
  SYNOD_TRY(choose_portability(session, target, survey.apps, project));
  const OpenProject& open = *project;
  survey.volumes.apps = survey.apps;
  survey.facts.directories = open.directories;
  bool has_data = !open.project.model["volumes"].children.empty();
  for (const Json& app : survey.apps) {
    if (!is_of_project(app, open)) {
      continue;
    }
    const std::string service(app["labels"][compose::service_label].as_string());
    survey.facts.storage[service].mounted = compose::volumes_of_app(app);
    has_data = has_data || compose::writes_to_directories(app);
    if (const Json& managers = app["labels"][compose::managers_label]; managers.is_string()) {
      survey.facts.managers[service] = managers.as_string();
    }
    const std::string pin(app["labels"][compose::pin_label].as_string());
    auto& deployed = survey.facts.deployed[service];
    if (const std::size_t equals = pin.find('='); equals != std::string::npos) {
      deployed = compose::Pin{pin.substr(0, equals), pin.substr(equals + 1)};
      if (compose::writes_to_directories(app)) {
        survey.facts.directories[service] = deployed->value;
      }
    }
  }
  SYNOD_TRY_ASSIGN(survey.view, view_after_recovery(session, target));
  for (const Json& agent : survey.view.json["agents"].items()) {
    survey.facts.agents.push_back(agent_of(agent, session));
  }
  mark_managers(&survey);
  ask_agents(session, target, open, &survey);
  if (survey.facts.agents.size() > 1 && !survey.facts.deployed.empty() && has_data) {
    SYNOD_TRY(find_homes(session, target, open, &survey));
  }
  if (open.flags.leaves_data) {
    survey.facts.directories.clear();
  }
  warn_of_external_volumes(open, &survey);
  return survey;
}

Status check_agents_are_root(Session& session, const Target& target, const ClusterView& view) {
  const auto may_be_root = [&](const Json& agent) {
    if (agent["state"].as_string() != "active") {
      return true;
    }
    const std::string id(agent["id"].as_string());
    const auto node = ask_master(session, target, "/synod/v1/agents/" + id + "/synod/v1/node");
    return !node.ok() || (*node)["is_root"].as_bool();
  };
  const Json::Array& agents = view.json["agents"].items();
  if (agents.empty() || std::ranges::any_of(agents, may_be_root)) {
    return {};
  }
  return Error{ErrorCode::unsupported,
               "a Compose project needs containers, but this cluster's agents do not run as root; "
               "start the cluster as root"};
}

}  // namespace synod::cli
