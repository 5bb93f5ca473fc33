#include "orchestration/services/apply/fields.h"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/container.h"

namespace synod::services {
namespace {

using Json = json::Value;

constexpr std::string_view strategy_prefix = "upgradeStrategy.";

// For each field, a value that restores its default.
const Json& resetting_values() {
  static const Json values = [] {
    Json all = json::parse(R"({
      "args": [], "cmd": "", "resourceLimits": {}, "role": "", "acceptedResourceRoles": [],
      "uris": [], "readinessChecks": [], "secrets": {}, "user": "", "files": [], "initSteps": [],
      "stopSignal": "", "check": {}, "mode": "replicated", "stableIdentity": false,
      "colocate": false, "rebalance": true, "restartPolicy": "always", "container": {},
      "primaryCheck": {}, "autoscale": {}, "allowFrom": []})")
                   .value_or({});
    const Json defaults = app_to_json(new_app());
    for (const auto& [name, value] : defaults.members()) {
      all.set(name, value);
    }
    return all.set("priority", new_app().priority).set("minAvailable", 0);
  }();
  return values;
}

void reset_ports(core::App* app) { app->ports.assign(app->named_network.empty() ? 1 : 0, {}); }

// False: resetting_values() alone does it.
bool reset_directly(const std::string& field, core::App* app) {
  if (field == "cmd" || field == "args") {
    app->command.clear();
    app->argv.clear();
  } else if (field == "portDefinitions" || field == "ports") {
    if (!app->bridged) {
      reset_ports(app);
    }
  } else if (field == "networks" || field == "ipAddress") {
    app->named_network.clear();
    if (std::exchange(app->bridged, false)) {
      reset_ports(app);
    }
  } else if (field == "restart") {
    app->restart = core::RestartPolicy::always;
    app->restarts_max = core::restarts_without_end;
    app->keeps_result = app->completes = false;
  } else if (field == "restartsMax") {
    app->restarts_max = core::restarts_without_end;
  } else {
    return false;
  }
  return true;
}

void reset_container(core::App* app) {
  app->container.clear();
  app->plain_container.clear();
  app->volumes.clear();
  if (app->bridged) {
    reset_ports(app);
  }
}

// The reader of apps skips these when they are empty.
bool is_skipped(std::string_view name, const Json& value) {
  constexpr std::array<std::string_view, 6> names = {"args",      "container", "networks",
                                                     "ipAddress", "restart",   "mode"};
  return value.is_null() || (says_nothing(value) && std::ranges::contains(names, name));
}

bool is_ownable(const std::string& name) {
  core::App scratch;
  return name != "instances" && name != "upgradeStrategy" &&
         (resetting_values().find(name) != nullptr || reset_directly(name, &scratch));
}

}  // namespace

bool is_complete_app(const Json& file, const core::App* current) {
  if (const Json* mode = file.find(apply_as_field)) {
    return mode->as_string() == "complete";
  }
  const auto owned = [&](const char* field) {
    return current != nullptr && std::ranges::contains(current->applied_fields, field);
  };
  if (file["cpus"].is_null() && file["mem"].is_null() && (owned("cpus") || owned("mem"))) {
    return false;
  }
  return !says_nothing(file["cmd"]) || !says_nothing(file["args"]) ||
         !says_nothing(file["container"]["docker"]["image"]);
}

std::vector<std::string> fields_set_by(const Json& file) {
  const Json app = with_current_fields(file);
  std::set<std::string> fields = {"id"};
  for (const auto& [name, value] : app.members()) {
    if (!is_skipped(name, value) && is_ownable(name)) {
      fields.insert(name);
    }
  }
  for (const auto& [name, value] : app["upgradeStrategy"].members()) {
    if (!value.is_null() && (!says_nothing(value) || name == "minimumHealthCapacity" ||
                             name == "maximumOverCapacity")) {
      fields.insert(std::string(strategy_prefix) + name);
    }
  }
  if (!says_nothing(app["container"]["docker"]["network"])) {
    fields.insert("networks");
  }
  return {fields.begin(), fields.end()};
}

core::App with_default_fields(core::App app, const std::vector<std::string>& fields) {
  const Json& values = resetting_values();
  Json patch = Json::object();
  Json strategy = Json::object();
  for (const std::string& field : fields) {
    if (field.starts_with(strategy_prefix)) {
      const std::string member = field.substr(strategy_prefix.size());
      strategy.set(member, values["upgradeStrategy"][member]);
    } else if (field != "id" && !reset_directly(field, &app)) {
      patch.set(field, values[field]);
    }
  }
  if (patch.find("container") != nullptr) {
    reset_container(&app);
  }
  Faults ignored;  // the caller checks the whole
  app = restored_from(std::move(app), patch.set("upgradeStrategy", std::move(strategy)), &ignored);
  if (patch.find("taskKillGracePeriodSeconds") != nullptr) {
    app.keeps = core::Keeps::nothing;  // the next read then gives a stateful app its own default
  }
  return app;
}

}  // namespace synod::services
