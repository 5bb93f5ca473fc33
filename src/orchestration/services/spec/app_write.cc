// Writes apps, with the fields that a client of Marathon expects.
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/app_ports.h"
#include "orchestration/services/spec/app_secrets.h"
#include "orchestration/services/spec/app_setup.h"
#include "orchestration/services/spec/canary.h"
#include "orchestration/services/spec/roles.h"
#include "orchestration/services/spec/upgrade_policy.h"
#include "orchestration/services/spec/volumes.h"
#include "orchestration/services/spec/workload.h"

namespace synod::services {
namespace {

using Json = json::Value;

double from_milli(std::int64_t milli) { return static_cast<double>(milli) / 1000; }

// Whole numbers without a decimal point: clients in typed languages insist.
Json seconds_of(Duration duration) {
  const std::int64_t milli = duration.millis();
  return milli % 1000 == 0 ? Json(milli / 1000) : Json(from_milli(milli));
}

Json texts(const std::map<std::string, std::string>& map) {
  Json object = Json::object();
  for (const auto& [name, value] : map) {
    object.append_member(name, value);
  }
  return object;
}

Json list_of(const std::string& text) {
  const auto json = json::parse(text);
  return json ? *json : Json::array();
}

Json limit_of(std::int64_t milli) {
  return milli == core::without_limit ? Json("unlimited") : Json(from_milli(milli));
}

Json constraints_of(const core::App& app) {
  Json constraints = Json::array();
  for (const core::Constraint& constraint : app.constraints) {
    Json one = Json::array();
    one.push(constraint.field).push(core::to_string(constraint.op));
    if (!constraint.value.empty()) {
      one.push(constraint.value);
    }
    constraints.push(std::move(one));
  }
  return constraints;
}

Json unreachable_of(const core::App& app) {
  if (app.replaced_after == core::never) {
    return "disabled";
  }
  Json strategy = Json::object({{"inactiveAfterSeconds", app.replaced_after.seconds()},
                                {"expungeAfterSeconds", app.forgotten_after.seconds()}});
  if (app.stops_after_written) {
    strategy.set("stopAfterSeconds", app.stops_after_written->seconds());
  }
  if (app.replaces_lost_after != Duration()) {
    strategy.set("replaceLostAfterSeconds", app.replaces_lost_after.seconds());
  }
  if (app.replaces_silent_after != Duration()) {
    strategy.set("replaceAfterSeconds", app.replaces_silent_after.seconds());
  }
  return strategy;
}

}  // namespace

Json app_to_json(const core::App& app) {
  Json json = app_without_canary(app);
  Json strategy = json["upgradeStrategy"];
  const Json policy = upgrade_policy_to_json(app);
  for (const auto& [name, value] : policy.members()) {
    strategy.set(name, value);
  }
  if (!app.canary.empty()) {
    strategy.set("canary", canary_to_json(app));
  }
  json.set("upgradeStrategy", std::move(strategy));
  return json;
}

Json app_without_canary(const core::App& app) {
  Json json = Json::object({{"id", "/" + app.name}});
  if (!app.command.empty()) {
    json.set("cmd", app.command);
  } else if (!app.argv.empty()) {
    Json words = Json::array();
    for (const std::string& word : app.argv) {
      words.push(word);
    }
    json.set("args", words);
  }
  json.set("cpus", from_milli(app.cpus_milli))
      .set("mem", from_milli(app.mem_milli))
      .set("disk", from_milli(app.disk_milli))
      .set("gpus", 0)
      .set("instances", app.instances)
      .set("env", texts(app.env))
      .set("labels", texts(app.labels))
      .set("executor", "")
      .set("constraints", constraints_of(app))
      .set("fetch", list_of(app.fetch))
      .set("healthChecks", list_of(app.health_checks))
      .set("requirePorts", app.ports_required)
      .set("backoffSeconds", seconds_of(app.backoff_first))
      .set("backoffFactor", from_milli(app.backoff_factor_milli))
      .set("maxLaunchDelaySeconds", seconds_of(app.backoff_max))
      .set("taskKillGracePeriodSeconds", seconds_of(app.kill_grace))
      .set("killSelection", app.oldest_end_first ? "OLDEST_FIRST" : "YOUNGEST_FIRST")
      .set("unreachableStrategy", unreachable_of(app))
      .set("upgradeStrategy",
           Json::object({{"minimumHealthCapacity", from_milli(app.serving_min_milli)},
                         {"maximumOverCapacity", from_milli(app.surplus_max_milli)}}));
  write_workload(app, &json);
  write_roles(app, &json);
  if (!app.user.empty()) {
    json.set("user", app.user);
  }
  if (const auto container = json::parse(app.container + app.plain_container); container) {
    json.set("container", *container);
  }
  if (const auto pod = json::parse(app.pod); pod) {
    json.set("pod", *pod);
  }
  write_volumes(app, &json);
  write_ports(app, &json);
  write_secrets(app, &json);
  write_setup(app, &json);
  if (!app.primary_check.empty()) {
    json.set("primaryCheck", json::parse(app.primary_check).value_or({}));
  }
  if (!app.readiness.empty()) {
    json.set("readinessChecks", list_of(app.readiness));
  }
  if (app.cpus_max_milli != 0 || app.mem_max_milli != 0) {
    Json limits = Json::object();
    if (app.cpus_max_milli != 0) {
      limits.set("cpus", limit_of(app.cpus_max_milli));
    }
    if (app.mem_max_milli != 0) {
      limits.set("mem", limit_of(app.mem_max_milli));
    }
    json.set("resourceLimits", limits);
  }
  return json;
}

}  // namespace synod::services
