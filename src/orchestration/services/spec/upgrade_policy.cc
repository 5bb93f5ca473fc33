#include "orchestration/services/spec/upgrade_policy.h"

namespace synod::services {
namespace {

void read_policy_seconds(const std::string& name, const json::Value& value, Duration* target,
                         Faults* faults) {
  constexpr std::int64_t week = std::int64_t{7} * 24 * 3600;
  const std::int64_t seconds = value.is_null() ? 0 : value.as_int(-1);
  if (seconds < 0 || seconds > week) {
    faults->push_back(
        {"/upgradeStrategy/" + name, "must be a whole number from 0 to " + std::to_string(week)});
    return;
  }
  *target = Duration::seconds(seconds);
}

}  // namespace

void read_upgrade_policy(const json::Value& strategy, core::App* app, Faults* faults) {
  for (const auto& [name, value] : strategy.members()) {
    if (name == "progressDeadlineSeconds") {
      read_policy_seconds(name, value, &app->progress_deadline, faults);
    } else if (name == "minHealthySeconds") {
      read_policy_seconds(name, value, &app->min_healthy, faults);
    } else if (name == "autoRevert") {
      if (!value.is_null() && value.kind() != json::Value::Kind::boolean) {
        faults->push_back({"/upgradeStrategy/autoRevert", "must be true or false"});
      }
      app->auto_revert = value.as_bool();
    } else if (name == "order") {
      app->stops_first = value.as_string() == "stop-first";
      if (!value.is_null() && !app->stops_first && value.as_string() != "start-first") {
        faults->push_back({"/upgradeStrategy/order", "must be start-first or stop-first"});
      }
    }
  }
}

void check_upgrade_policy(const core::App& app, Faults* faults) {
  if (app.min_healthy >= core::progress_deadline_of(app)) {
    faults->push_back({"/upgradeStrategy/minHealthySeconds",
                       "must be less than progressDeadlineSeconds (" +
                           std::to_string(core::progress_deadline_of(app).seconds()) + ")"});
  }
}

json::Value upgrade_policy_to_json(const core::App& app) {
  json::Value policy = json::Value::object();
  if (app.progress_deadline != Duration()) {
    policy.set("progressDeadlineSeconds", app.progress_deadline.seconds());
  }
  if (app.min_healthy != Duration()) {
    policy.set("minHealthySeconds", app.min_healthy.seconds());
  }
  if (app.auto_revert) {
    policy.set("autoRevert", true);
  }
  if (app.stops_first) {
    policy.set("order", "stop-first");
  }
  return policy;
}

}  // namespace synod::services
