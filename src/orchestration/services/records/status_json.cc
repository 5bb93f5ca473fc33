#include "orchestration/services/records/status_json.h"

#include <algorithm>

namespace synod::services {
namespace {

using Json = json::Value;

std::string stored_text(const Json& json, const char* name) {
  return std::string(json[name].as_string());
}

void set_unless_empty(Json* json, const char* name, const std::string& text) {
  if (!text.empty()) {
    json->set(name, text);
  }
}

Json with_cause(Json json, const core::Cause& cause) {
  set_unless_empty(&json, "reason", cause.reason);
  set_unless_empty(&json, "message", cause.message);
  return json;
}

core::Cause stored_cause(const Json& json) {
  return {stored_text(json, "reason"), stored_text(json, "message")};
}

// `otherwise`: for a state of a later release.
template <typename State, typename Names>
State stored_state(const Json& json, const Names& names, State otherwise) {
  const auto name = std::find(names.begin(), names.end(), json["state"].as_string());
  return name == names.end() ? otherwise : static_cast<State>(name - names.begin());
}

Json deployment_to_json(const core::AppDeployment& deployment) {
  Json json = with_cause(Json::object({{"id", deployment.id},
                                       {"started", deployment.started_ms},
                                       {"ended", deployment.ended_ms},
                                       {"version", deployment.version},
                                       {"state", core::to_string(deployment.state)}}),
                         deployment.cause);
  set_unless_empty(&json, "next", deployment.next);
  if (deployment.is_revert) {
    json.set("revert", true);
  }
  if (const auto& failure = deployment.failure) {
    json.set("failure", Json::object({{"place", failure->place},
                                      {"message", failure->message},
                                      {"last_line", failure->last_line}}));
  }
  return json;
}

core::AppDeployment deployment_from_json(const Json& json) {
  core::AppDeployment deployment{
      stored_text(json, "id"),
      json["started"].as_int(),
      json["ended"].as_int(),
      json["version"].as_unsigned(),
      stored_state(json, core::deployment_state_names, core::DeploymentState::failed),
      stored_cause(json),
      stored_text(json, "next"),
      json["revert"].as_bool()};
  if (const Json* failure = json.find("failure")) {
    deployment.failure = {static_cast<std::uint32_t>((*failure)["place"].as_int()),
                          stored_text(*failure, "message"), stored_text(*failure, "last_line")};
  }
  return deployment;
}

}  // namespace

Json status_to_json(const core::AppStatus& status) {
  Json json = with_cause(Json::object({{"state", core::to_string(status.health.state)},
                                       {"since", status.health_since_ms},
                                       {"restarts", status.restarts}}),
                         status.health.cause);
  set_unless_empty(&json, "last_line", status.health.last_line);
  Json deployments = Json::array();
  for (const core::AppDeployment& deployment : status.deployments) {
    deployments.push(deployment_to_json(deployment));
  }
  json.set("deployments", std::move(deployments));
  Json marks = Json::array();
  for (const core::VersionMark& mark : status.marks) {
    marks.push(with_cause(
        Json::object(
            {{"version", mark.version_ms}, {"stable", mark.is_stable}, {"marked", mark.marked_ms}}),
        mark.cause));
  }
  json.set("marks", std::move(marks));
  if (core::is_deploying(status)) {
    json.set("progress", Json::object({{"best", status.clock.best},
                                       {"elapsed", status.clock.elapsed.millis()},
                                       {"since", status.clock.since_ms}}));
  }
  if (status.awaits_image) {
    json.set("awaits_image", true);
  }
  if (status.is_stalled) {
    json.set("stalled", true);
  }
  return json;
}

core::AppStatus status_from_json(const Json& json) {
  core::AppStatus status;
  status.health = {stored_state(json, core::health_state_names, core::HealthState::pending),
                   stored_cause(json), stored_text(json, "last_line")};
  status.health_since_ms = json["since"].as_int();
  status.restarts = json["restarts"].as_unsigned();
  for (const Json& deployment : json["deployments"].items()) {
    status.deployments.push_back(deployment_from_json(deployment));
  }
  for (const Json& mark : json["marks"].items()) {
    status.marks.push_back({mark["version"].as_int(), mark["stable"].as_bool(),
                            mark["marked"].as_int(), stored_cause(mark)});
  }
  const Json& progress = json["progress"];
  status.clock.best = static_cast<std::uint32_t>(progress["best"].as_int());
  status.clock.elapsed = Duration::millis(progress["elapsed"].as_int());
  status.clock.since_ms = progress["since"].as_int();
  status.awaits_image = json["awaits_image"].as_bool();
  status.is_stalled = json["stalled"].as_bool();
  return status;
}

Json crashes_to_json(const core::Crashes& crashes) {
  Json json = Json::object({{"count", crashes.count},
                            {"version", crashes.version_ms},
                            {"span", crashes.forgotten_after.millis()},
                            {"cause", crashes.cause},
                            {"last_line", crashes.last_line}});
  if (crashes.was_ready) {
    json.set("was_ready", true);
  }
  return json;
}

core::Crashes crashes_from_json(const Json& json) {
  return {static_cast<std::uint32_t>(json["count"].as_int()),
          json["version"].as_int(),
          Duration::millis(json["span"].as_int()),
          stored_text(json, "cause"),
          stored_text(json, "last_line"),
          json["was_ready"].as_bool()};
}

}  // namespace synod::services
