#include "orchestration/controllers/projects/core/operation_json.h"

#include <algorithm>
#include <array>

#include "orchestration/compose/scalars.h"

namespace synod::projects {
namespace {

using Json = json::Value;

constexpr std::array<std::string_view, 23> step_names = {
    "check_volumes",    "check_volume",  "delete_app",    "await_deletion", "deploy",
    "await_deployment", "remove_secret", "list_volumes",  "remove_volume",  "forget_volume",
    "move_volumes",     "await_move",    "check_ended",   "stop_app",       "await_stop",
    "suspend",          "pause",         "start_app",     "change_app",     "restart_app",
    "await_start",      "retry_app",     "await_instance"};

std::string_view name_of(const Step& step) {
  return step_names.at(static_cast<std::size_t>(step.kind));
}

bool is_plain_path(const std::string& path) {
  constexpr std::size_t size_max = 1000;
  return path.size() > 1 && path.size() <= size_max && compose::absolute_in("/", path) == path &&
         path.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-./") == std::string::npos;
}

Status check_names(const Request& request) {
  constexpr std::size_t name_size_max = 1000;
  const Key& key = request.project;
  if (key.name.empty() || key.name.size() > name_size_max || !is_plain_path(key.group)) {
    return Error{ErrorCode::invalid_argument, "a project needs a name, and a group such as /shop"};
  }
  if (request.pause_seconds < 0 || request.pause_seconds > INT32_MAX) {
    return Error{ErrorCode::invalid_argument, "pause_seconds is out of range"};
  }
  if (request.suspends && request.pause_seconds == 0) {
    return Error{ErrorCode::invalid_argument, "suspends needs pause_seconds"};
  }
  for (const Names* paths : {&request.remove, &request.secrets, &request.anonymous_of,
                             &request.stop, &request.start, &request.restart}) {
    for (const std::string& path : *paths) {
      if (!is_plain_path(path) || compose::directory_of(path) != key.group) {
        return Error{ErrorCode::invalid_argument, path + " is not in " + key.group};
      }
    }
  }
  for (const auto& [id, fields] : request.changes.members()) {
    if (!fields.is_object() || (!request.start.contains(id) && !request.restart.contains(id))) {
      return Error{ErrorCode::invalid_argument, "changes are objects, for apps that it starts"};
    }
  }
  for (const auto& [id, agent] : request.moves.members()) {
    if (!is_plain_path(id) || compose::directory_of(id) != key.group || !agent.is_string()) {
      return Error{ErrorCode::invalid_argument, "moves are IDs of agents, by apps of the group"};
    }
  }
  if (std::ranges::any_of(request.deploy, [&](const Json& app) { return key_of(app) != key; })) {
    return Error{ErrorCode::invalid_argument,
                 "each app must be in the group, and have the label compose.project"};
  }
  return {};
}

}  // namespace

Json to_json(const Request& request) {
  Json json = Json::object({{"group", request.project.group},
                            {"name", request.project.name},
                            {"deploy", request.deploy},
                            {"spans", request.spans},
                            {"remove", list_of(request.remove)},
                            {"secrets", list_of(request.secrets)},
                            {"external", list_of(request.external)},
                            {"prune", request.prunes},
                            {"volumes", list_of(request.volumes)},
                            {"anonymous_of", list_of(request.anonymous_of)},
                            {"only_ended", request.only_ended},
                            {"stop", list_of(request.stop)},
                            {"start", list_of(request.start)},
                            {"restart", list_of(request.restart)},
                            {"changes", request.changes},
                            {"grace_seconds", request.grace_seconds},
                            {"moves", request.moves},
                            {"no_deps", request.no_dependencies}});
  if (request.pause_seconds != 0) {
    json.set("pause_seconds", request.pause_seconds).set("suspends", request.suspends);
  }
  return request.volume_paths.is_null() ? json : json.set("volume_paths", request.volume_paths);
}

Result<Request> request_from(const Json& json) {
  Request request{project_from(json).first,
                  json["deploy"].items(),
                  json["spans"].as_bool(),
                  names_in(json["remove"]),
                  names_in(json["secrets"]),
                  names_in(json["external"]),
                  json["prune"].as_bool(),
                  names_in(json["volumes"]),
                  names_in(json["anonymous_of"]),
                  json["only_ended"].as_bool(),
                  names_in(json["stop"]),
                  names_in(json["start"]),
                  names_in(json["restart"]),
                  json["changes"].is_object() ? json["changes"] : Json::object(),
                  json["grace_seconds"].as_int(-1),
                  json["moves"].is_object() ? json["moves"] : Json::object(),
                  json["no_deps"].as_bool(),
                  json["volume_paths"].is_object() ? json["volume_paths"] : Json(),
                  json["pause_seconds"].as_int(),
                  json["suspends"].as_bool()};
  const Json read = to_json(request);
  for (const auto& [name, value] : json.members()) {
    if (!(value.is_array() && read[name].is_array()) && value != read[name]) {
      return Error{ErrorCode::invalid_argument,
                   "the field " + name + " is unknown, or has the wrong type"};
    }
  }
  SYNOD_TRY(check_names(request));
  return request;
}

Json to_json(const Operation& operation) {
  Json steps = Json::array();
  for (const Step& step : operation.steps) {
    steps.push(Json::object({{"kind", name_of(step)},
                             {"object", step.object},
                             {"agent_id", step.agent_id},
                             {"agent", step.agent},
                             {"detail", step.detail}}));
  }
  return view_of(operation)
      .set("request", to_json(operation.request))
      .set("steps", steps)
      .set("in_use", list_of(operation.in_use));
}

Result<Operation> operation_from(const Json& json) {
  Operation operation;
  SYNOD_TRY_ASSIGN(operation.request, request_from(json["request"]));
  for (const Json& step : json["steps"].items()) {
    const auto* kind = std::ranges::find(step_names, step["kind"].as_string());
    if (kind == step_names.end()) {
      return Error{ErrorCode::unsupported, "unknown kind of step"};
    }
    operation.steps.push_back(
        {static_cast<Step::Kind>(kind - step_names.begin()),
         std::string(step["object"].as_string()), std::string(step["agent_id"].as_string()),
         std::string(step["agent"].as_string()), std::string(step["detail"].as_string())});
  }
  for (const Json& note : json["notes"].items()) {
    operation.notes.emplace_back(note.as_string());
  }
  operation.in_use = names_in(json["in_use"]);
  operation.deployment = json["deployment"].as_string();
  operation.failure = json["failure"].as_string();
  operation.rejection = json["rejection"];
  return operation;
}

Json view_of(const Operation& operation) {
  const bool runs = !operation.steps.empty();
  return Json::object({{"state", runs                        ? "running"
                                 : operation.failure.empty() ? "succeeded"
                                                             : "failed"},
                       {"step", runs ? name_of(operation.steps.front()) : ""},
                       {"object", runs ? operation.steps.front().object : ""},
                       {"deployment", operation.deployment},
                       {"notes", Json::Array(operation.notes.begin(), operation.notes.end())},
                       {"failure", operation.failure},
                       {"rejection", operation.rejection},
                       {"wait", operation.wait}});
}

}  // namespace synod::projects
