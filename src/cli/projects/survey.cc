#include "cli/projects/survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/client/waiting.h"
#include "cli/data/volume_client.h"
#include "cli/projects/portable_files.h"
#include "orchestration/compose/deployed/identity.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/controllers/projects/core/planning_json.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"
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

projects::Names own_addresses(Session& session) {
  projects::Names hosts;
  for (const ports::Address& own : session.machine().network().local_addresses()) {
    hosts.insert(own.host);
  }
  return hosts;
}

Result<projects::Plan> plan_in_client(Session& session, const Target& target,
                                      const OpenProject& open, const Survey& survey,
                                      const projects::PlanRequest& request) {
  projects::ClusterState state{survey.apps, survey.view.json, {}, {}, open.directories, open.spans};
  if (projects::needs_volumes(request, state)) {
    auto listed = list_stored_volumes(session, target, "", false);
    if (!listed && listed.error().code != ErrorCode::permission_denied) {
      return with_context("the volumes are not known", listed.error());
    }
    state.volumes = std::move(listed).value_or({});
  }
  SYNOD_TRY_ASSIGN(const json::Value live, ask_services(session, target, ""));
  for (const json::Value& app : live["apps"].items()) {
    for (const json::Value& instance : app["tasks"].items()) {
      if (const std::string_view name = instance["name"].as_string(); instance["stays"].as_bool()) {
        const std::int64_t replica =
            compose::read_integer(name.substr(name.rfind('.') + 1)).value_or(1);
        state.homes["/" + std::string(app["name"].as_string())][replica] =
            instance["agent_id"].as_string();
      }
    }
  }
  return projects::plan_placement(request, state);
}

Result<projects::Plan> ask_for_placement(Session& session, const Target& target,
                                         const OpenProject& open, const Survey& survey) {
  const projects::PlanRequest asked{
      open.group,         open.project,           open.site().is_stack,
      open.flags.spreads, open.flags.leaves_data, own_addresses(session)};
  http::Request request;
  request.method = "POST";
  request.target = "/synod/v1/projects/placement";
  request.headers.set("Content-Type", "application/json");
  request.body = json::to_string(to_json(asked));
  constexpr Duration timeout = Duration::seconds(120);
  http::Response answer;
  for (Waiting waiting(session, timeout);;) {
    SYNOD_TRY_ASSIGN(answer, call_services(session, target, request, timeout));
    if (answer.status != 429 || !waiting.goes_on()) {
      break;
    }
  }
  // The scheduler limits the time that a team's plan takes.
  if (answer.status == 413) {
    return plan_in_client(session, target, open, survey, asked);
  }
  if (answer.status != 200) {
    return Error{ErrorCode::refused, message_of(answer)};
  }
  SYNOD_TRY_ASSIGN(const Json plan, json::parse(answer.body));
  return projects::plan_from(plan);
}

}  // namespace

compose::Agent agent_of(const Json& view, Session& session) {
  return projects::agent_of(view, own_addresses(session));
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
  SYNOD_TRY_ASSIGN(const Json stored,
                   ask_scheduler(session, target, "GET",
                                 "/synod/v1/projects?like=" + http::percent_encode(name)));
  projects::Projects known;
  for (const Json& row : stored["projects"].items()) {
    known.insert(projects::project_from(row));
  }
  projects::adopt(all, &known);
  open->group = open->flags.group.empty() ? projects::group_for(known, name) : open->group;
  open->spans = known[{open->group, name}].spans;
  open->was_portable = known[open->key()].is_portable;
  open->volume_paths = known[open->key()].volume_paths;
  for (const Json& row : stored["projects"].items()) {
    if (projects::project_from(row).first == open->key()) {
      open->directories = row["directories"];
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

void warn_of_other_groups(const OpenProject& open, const Json::Array& apps) {
  std::set<std::string> groups;
  for (const Json& app : apps) {
    if (const projects::Key key = projects::key_of(app); key.name == open.project.name) {
      groups.insert(key.group);
    }
  }
  if (open.flags.group.empty() && !groups.empty() && !groups.contains(open.group)) {
    stdio::println(stderr, " warning: the project {} is not deployed at {}; pass --group {}",
                   open.project.name, open.group, fmt::join(groups, " or --group "));
  }
}

Result<Survey> survey_cluster(Session& session, const Target& target, OpenProject* project) {
  Survey survey;
  SYNOD_TRY_ASSIGN(survey.apps, identify_project(session, target, project));
  SYNOD_TRY_ASSIGN(survey.view, view_after_recovery(session, target));
  SYNOD_TRY(choose_portability(session, target, survey.apps, project));
  SYNOD_TRY_ASSIGN(survey.plan, ask_for_placement(session, target, *project, survey));
  for (const auto& [key, name] : survey.plan.volume_names) {
    project->project.model.member("volumes").member(key).set("name", name);
  }
  for (const Json& row : survey.view.json["agents"].items()) {
    survey.agents.emplace_back(agent_of(row, session)).is_active =
        survey.plan.active_agents.contains(std::string(row["id"].as_string()));
  }
  return survey;
}

Status check_agents_are_root(Session& session, const Target& target, const ClusterView& view) {
  const auto may_be_root = [&](const Json& agent) {
    if (agent["state"].as_string() != "active") {
      return true;
    }
    const std::string id(agent["id"].as_string());
    const auto node = ask_master(session, target, "/synod/v1/agents/" + id + "/synod/v1/node");
    return !node || (*node)["is_root"].as_bool();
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
