#include "orchestration/services/spec/workload.h"

#include <algorithm>

#include "orchestration/services/core/names.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/network/allow_from.h"
#include "orchestration/services/spec/scaling/autoscale.h"
#include "orchestration/services/spec/unknown_fields.h"

namespace synod::services {
namespace {

using Json = json::Value;
using core::RestartPolicy;

const char* policy_name(RestartPolicy policy) {
  return policy == RestartPolicy::always  ? "always"
         : policy == RestartPolicy::never ? "never"
                                          : "on-failure";
}

void read_switch(const Json* value, const char* path, bool* target, Faults* faults) {
  if (value == nullptr) {
    return;
  }
  if (value->kind() != Json::Kind::boolean) {
    faults->push_back({path, "error.expected.jsboolean", true});
  }
  *target = value->as_bool();
}

void read_priority(const Json* value, core::App* app, Faults* faults) {
  if (value == nullptr || (!value->is_number() && says_nothing(*value))) {
    return;
  }
  const std::int64_t priority = value->as_int(-1);
  if (priority < 0 || priority > placement::priority_max) {
    faults->push_back({"/priority", "must be a whole number from 0 to 100"});
  } else {
    app->priority = static_cast<std::uint32_t>(priority);
  }
}

void read_min_available(const Json* value, core::App* app, Faults* faults) {
  if (value == nullptr || (!value->is_number() && says_nothing(*value))) {
    return;
  }
  const std::int64_t count = value->as_int(-1);
  if (count < 0 || count > 1'000'000) {
    faults->push_back({"/minAvailable", "must be a whole number from 0 to 1000000"});
  } else {
    app->min_available = static_cast<std::uint32_t>(count);
  }
}

void read_restart(const WorkloadFields& fields, core::App* app, Faults* faults) {
  const Json& restart = *fields.restart;
  if (!restart.is_object()) {
    faults->push_back({"/restart", R"(must be an object, such as {"policy": "on-failure"})"});
    return;
  }
  reject_unknown_fields(restart, "/restart", {"policy", "maxAttempts", "runToCompletion"}, faults);
  const std::string_view word =
      restart.find("policy") == nullptr ? "always" : restart["policy"].as_string();
  const RestartPolicy policy = word == "never"        ? RestartPolicy::never
                               : word == "on-failure" ? RestartPolicy::on_failure
                                                      : RestartPolicy::always;
  if (word != policy_name(policy)) {
    faults->push_back({"/restart/policy", "must be always, on-failure or never"});
  }
  std::uint32_t restarts_max = core::restarts_without_end;
  if (const Json* attempts = restart.find("maxAttempts")) {
    const std::int64_t count = attempts->as_int(-1);
    if (count < 1 || count > 1'000'000) {
      faults->push_back({"/restart/maxAttempts", "must be a whole number from 1 to 1000000"});
    } else if (policy == RestartPolicy::never && count != 1) {
      faults->push_back({"/restart/maxAttempts", "must be 1 with the policy never"});
    } else {
      restarts_max = static_cast<std::uint32_t>(count - 1);
    }
  }
  if ((fields.has_restart_policy && app->restart != policy) ||
      (fields.has_restarts_max && app->restarts_max != restarts_max)) {
    faults->push_back({"/restart", "contradicts restartPolicy or restartsMax: give only restart"});
  }
  app->restart = policy;
  app->restarts_max = restarts_max;
  app->keeps_result = true;
  app->completes = policy != RestartPolicy::always && !core::has_checks(*app);
  read_switch(restart.find("runToCompletion"), "/restart/runToCompletion", &app->completes, faults);
}

void read_condition(const Json& json, const std::string& path, const std::string& name,
                    core::App* app, Faults* faults) {
  reject_unknown_fields(json, path, {"id", "condition"}, faults);
  if (json["id"].as_string().empty()) {
    faults->push_back({path + "/id", "error.path.missing", true});
  }
  if (json.find("condition") == nullptr) {
    return;
  }
  for (const core::Condition condition :
       {core::Condition::started, core::Condition::healthy, core::Condition::completed}) {
    if (json["condition"].as_string() == core::to_string(condition)) {
      if (app->conditions.emplace(name, condition).first->second != condition) {
        faults->push_back({path, "names /" + name + " with a second condition"});
      }
      return;
    }
  }
  faults->push_back({path + "/condition", "must be started, healthy or completed"});
}

void check_global(const core::App& app, Faults* faults) {
  using Operator = core::Constraint::Operator;
  for (std::size_t i = 0; i < app.constraints.size(); ++i) {
    const auto& [field, op, value] = app.constraints[i];
    if (op != Operator::is && op != Operator::like && op != Operator::unlike &&
        (op != Operator::cluster || value.empty())) {
      faults->push_back({"/constraints(" + std::to_string(i) + ")",
                         "of a global app must select nodes: use IS, LIKE or UNLIKE"});
    }
  }
  if (app.colocated || app.stable_identity) {
    faults->push_back({app.colocated ? "/colocate" : "/stableIdentity",
                       "cannot be combined with the mode global"});
  }
}

}  // namespace

void read_workload(const WorkloadFields& fields, core::App* app, Faults* faults) {
  if (fields.mode != nullptr && !says_nothing(*fields.mode)) {
    app->global = fields.mode->as_string() == "global";
    if (!app->global && fields.mode->as_string() != "replicated") {
      faults->push_back({"/mode", "must be replicated or global"});
    }
  }
  read_switch(fields.stable_identity, "/stableIdentity", &app->stable_identity, faults);
  read_switch(fields.colocate, "/colocate", &app->colocated, faults);
  read_switch(fields.rebalance, "/rebalance", &app->rebalances, faults);
  read_priority(fields.priority, app, faults);
  read_min_available(fields.min_available, app, faults);
  if (fields.restart != nullptr && !says_nothing(*fields.restart)) {
    read_restart(fields, app, faults);
  } else if (fields.has_restart_policy) {
    app->keeps_result = app->completes = false;
  } else if (fields.has_restarts_max && app->keeps_result) {
    faults->push_back({"/restartsMax", "cannot be combined with restart: use restart.maxAttempts"});
  }
}

void read_dependencies(const Json& dependencies, const std::string& group, core::App* app,
                       Faults* faults) {
  app->dependencies.clear();
  app->conditions.clear();
  for (const Json& item : dependencies.items()) {
    const std::string path = "/dependencies(" + std::to_string(app->dependencies.size()) + ")";
    const std::string_view written = item.is_object() ? item["id"].as_string() : item.as_string();
    // Up from the app itself, or from the group that it is written in; others are neighbours.
    const bool goes_up = group.empty() && written.starts_with("..");
    app->dependencies.push_back(
        core::absolute_name(written, goes_up ? app->name : core::group_of(app->name)));
    if (item.is_object()) {
      read_condition(item, path, app->dependencies.back(), app, faults);
    } else if (!item.is_string() && !says_nothing(item)) {
      faults->push_back({path, "error.expected.jsstring", true});
    }
  }
}

void check_instances(const Json& json, const core::App& app, Faults* faults) {
  const bool was_read_back = json.find("mode") != nullptr && json.find("version") != nullptr;
  if (app.global && json.find("instances") != nullptr && !was_read_back) {
    faults->push_back({"/instances",
                       "cannot be set: a global app runs one instance on each matching node. "
                       "Change its constraints, or delete it"});
  }
}

void check_workload(const core::App& app, Faults* faults) {
  check_autoscale(app, faults);
  if (app.global) {
    check_global(app, faults);
  }
  if (app.completes && app.restart == RestartPolicy::always) {
    faults->push_back({"/restart/runToCompletion", "needs the policy on-failure or never"});
  }
  if (app.min_available != 0 && !core::is_service(app)) {
    faults->push_back({"/minAvailable", "cannot be set for an app that runs to completion"});
  }
  if (app.completes && app.auto_revert) {
    faults->push_back(
        {"/upgradeStrategy/autoRevert",
         "would run the old version again: it cannot be combined with restart.runToCompletion"});
  }
  const char* in_turn = app.global            ? "the mode global"
                        : app.stable_identity ? "stableIdentity"
                        : app.completes       ? "restart.runToCompletion"
                        : app.stops_first     ? "the order stop-first"
                                              : nullptr;
  if (in_turn != nullptr && !app.canary.empty()) {
    faults->push_back(
        {"/upgradeStrategy/canary", std::string("cannot be combined with ") + in_turn});
  }
  if (app.colocated && core::group_of(app.name).empty()) {
    faults->push_back({"/colocate", "needs a group: name the app like /shop/web"});
  }
}

void write_workload(const core::App& app, Json* json) {
  Json dependencies = Json::array();
  for (const std::string& name : app.dependencies) {
    const auto condition = app.conditions.find(name);
    dependencies.push(condition == app.conditions.end()
                          ? Json("/" + name)
                          : Json::object({{"id", "/" + name},
                                          {"condition", core::to_string(condition->second)}}));
  }
  json->set("dependencies", std::move(dependencies));
  if (app.global) {
    json->set("mode", "global");
  }
  if (app.stable_identity) {
    json->set("stableIdentity", true);
  }
  if (app.colocated) {
    json->set("colocate", true);
  }
  if (!app.rebalances) {
    json->set("rebalance", false);
  }
  if (app.priority != placement::default_priority) {
    json->set("priority", app.priority);
  }
  if (app.min_available != 0) {
    json->set("minAvailable", app.min_available);
  }
  write_autoscale(app, "autoscale", json);
  write_allow_from(app, json);
  const bool gives_up = app.restarts_max != core::restarts_without_end;
  if (app.keeps_result) {
    Json restart =
        Json::object({{"policy", policy_name(app.restart)}, {"runToCompletion", app.completes}});
    json->set("restart", gives_up ? restart.set("maxAttempts", app.restarts_max + 1) : restart);
    return;
  }
  if (app.restart != RestartPolicy::always) {
    json->set("restartPolicy", app.restart == RestartPolicy::never ? "never" : "on_failure");
  }
  if (gives_up) {
    json->set("restartsMax", app.restarts_max);
  }
}

}  // namespace synod::services
