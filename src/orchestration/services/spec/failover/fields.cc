#include "orchestration/services/spec/failover/fields.h"

namespace synod::services {
namespace {

constexpr char replace_lost_path[] = "/unreachableStrategy/replaceLostAfterSeconds";
constexpr char replace_silent_path[] = "/unreachableStrategy/replaceAfterSeconds";

}  // namespace

void read_failover(const json::Value& strategy, core::App* app, Faults* faults) {
  const json::Value& lease = strategy["stopAfterSeconds"];
  const std::int64_t seconds = lease.as_int();
  if (seconds != 0 && (seconds < lease_min.seconds() || seconds > lease_max.seconds())) {
    faults->push_back({"/unreachableStrategy/stopAfterSeconds", "must be from 15 to 86400"});
  } else {
    app->stops_after_written =
        lease.is_number() ? std::optional(Duration::seconds(seconds)) : std::nullopt;
  }
  const std::int64_t silent_for = strategy["replaceAfterSeconds"].as_int();
  if (silent_for != 0 && (silent_for < 5 || silent_for > 3600)) {
    faults->push_back({replace_silent_path, "must be from 5 to 3600"});
  } else {
    app->replaces_silent_after = Duration::seconds(silent_for);
  }
  constexpr std::int64_t week = 604'800;
  const std::int64_t lost_for = strategy["replaceLostAfterSeconds"].as_int();
  if (lost_for < 0 || lost_for > week) {
    faults->push_back({replace_lost_path, "must be from 0 to 604800"});
  } else {
    app->replaces_lost_after = Duration::seconds(lost_for);
  }
}

Duration lease_length(const core::App& app) {
  const bool is_single_writer = app.writes_network_volume && app.instances <= 1 && !app.global &&
                                app.keeps != core::Keeps::volumes &&
                                app.replaced_after != core::never;
  return app.stops_after_written.value_or(is_single_writer ? Duration::seconds(30) : Duration());
}

void check_failover(const core::App& app, Faults* faults) {
  if (!app.primary_check.empty() && !app.canary.empty()) {
    faults->push_back({"/upgradeStrategy/canary", "cannot be combined with primaryCheck"});
  }
  if (app.replaces_silent_after != Duration() &&
      (core::may_have_home(app) || app.global || app.replaced_after != Duration())) {
    faults->push_back({replace_silent_path,
                       "is for stateless apps: it cannot be combined with volumes, a stable "
                       "identity, the mode global, stopAfterSeconds or inactiveAfterSeconds"});
  }
  if (app.replaces_lost_after == Duration()) {
    return;
  }
  if (app.volumes.empty() || app.global) {
    faults->push_back({replace_lost_path, "needs persistent volumes, and the mode replicated"});
  } else if (app.stops_after == Duration()) {
    faults->push_back({replace_lost_path, "needs stopAfterSeconds, which stops the lost instance"});
  } else if (app.health_checks.empty()) {
    faults->push_back(
        {replace_lost_path, "needs a health check, which tells that an instance has the data"});
  }
}

}  // namespace synod::services
