#include "orchestration/services/explain/status_view.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "orchestration/services/core/health.h"
#include "orchestration/services/core/storage/unknown_volumes.h"
#include "orchestration/services/explain/unchecked.h"

namespace synod::services {
namespace {

using Json = json::Value;
using core::DeploymentState;

// A failure stays the cause until the instance has run again, so it must name what prevents that.
std::string obstacle_after_failure(const core::Core::Entry& entry, const core::Instance& instance,
                                   const Surroundings& around) {
  if (instance.phase != core::Phase::waiting || around.scheduler == nullptr) {
    return "";
  }
  const auto why = why_of(entry, instance, around);
  const bool is_held = why && (why->is_from_dry_run || why->kind == "no_room" ||
                               !core::why_awaits_nodes(*around.scheduler, entry, instance).empty());
  return is_held ? "; now it cannot start: " + why->text : "";
}

// Offers say only what did not fit. The master knows what is free, also where it offers nothing.
core::Health health_with_capacity(const core::Core::Entry& entry, const core::Census& census,
                                  const Surroundings& around) {
  if (auto cause = not_stored(entry, around)) {
    return {core::HealthState::degraded, *std::move(cause)};
  }
  core::Health health = core::health_of(entry, census);
  const bool waits = health.cause.reason == core::reasons::unschedulable ||
                     health.cause.reason == core::reasons::waiting_for_offer;
  if (waits && census.waiting != nullptr && entry.beyond_quota.empty()) {
    if (const auto why = why_of(entry, *census.waiting, around);
        why && (why->is_from_dry_run || why->kind == "no_room")) {
      health.cause = {core::reasons::unschedulable,
                      name_of(entry, *census.waiting) + " cannot be placed: " + why->text};
    }
  }
  const bool has_failed = health.cause.reason == core::reasons::instance_failed ||
                          health.cause.reason == core::reasons::crash_loop;
  if (has_failed && census.crashed != nullptr) {
    health.cause.message += obstacle_after_failure(entry, *census.crashed, around);
  }
  return health;
}

struct DeploymentPart {
  const std::string* app;
  const core::Core::Entry* entry;  // null: it was deleted
  const core::AppDeployment* deployment;

  DeploymentState state() const {
    return entry == nullptr ? deployment->state : shown_state(*entry, *deployment);
  }
};

core::Cause cause_of(const DeploymentPart& part, const core::Census& census,
                     const Surroundings& around) {
  switch (part.state()) {
    case DeploymentState::running: return health_with_capacity(*part.entry, census, around).cause;
    case DeploymentState::paused: return core::waiting_for(*part.entry, census);
    default: return part.deployment->cause;
  }
}

// The least decides for the whole: the first failure, which is final; then what is still waited
// for, itself before those that depend on it; then the last success.
std::tuple<int, std::int64_t> precedence(const DeploymentPart& part) {
  switch (part.state()) {
    case DeploymentState::failed:
    case DeploymentState::rolled_back:
      return {part.deployment->cause.reason == core::reasons::dependency_failed ? 0 : -1,
              part.deployment->ended_ms};
    case DeploymentState::paused: return {1, part.entry->canary_passed ? 0 : 1};
    case DeploymentState::running: return {2, part.entry->after.empty() ? 0 : 1};
    case DeploymentState::succeeded: break;
  }
  return {3, -part.deployment->ended_ms};
}

Json part_view(const DeploymentPart& part, const Surroundings& around) {
  const core::AppDeployment& deployment = *part.deployment;
  const core::Census census = part.entry == nullptr ? core::Census() : core::census_of(*part.entry);
  const core::Cause cause = cause_of(part, census, around);
  std::int64_t deadline_ms = 0;
  if (part.state() == DeploymentState::running && part.entry->status.clock.since_ms != 0) {
    const core::ProgressClock& clock = part.entry->status.clock;
    deadline_ms =
        clock.since_ms + (core::progress_deadline_of(part.entry->app) - clock.elapsed).millis();
  }
  Json failure;
  if (const auto& failed = deployment.failure) {
    failure = Json::object({{"instance", *part.app + "." + std::to_string(failed->place)},
                            {"message", failed->message},
                            {"last_line", failed->last_line}});
  }
  // A canary is rolled back whatever `autoRevert` says.
  const bool reverts = part.entry != nullptr && !deployment.is_revert &&
                       (part.entry->app.auto_revert || core::Core::canary_share(*part.entry));
  const core::App* app = part.entry == nullptr ? nullptr : &part.entry->app;
  const bool completes = app != nullptr && app->completes;
  // Its restart policy decides when a failure is final.
  const bool retries = completes || (app != nullptr && app->keeps_result &&
                                     app->restarts_max != core::restarts_without_end);
  return Json::object({{"name", *part.app},
                       {"version", deployment.version},
                       {"state", core::to_string(part.state())},
                       {"reason", cause.reason},
                       {"message", cause.message},
                       {"desired", census.desired},
                       {"ready", census.ready},
                       {"updated", census.updated},
                       {"counted", census.counted},
                       {"old", census.ready - census.updated},
                       {"deadline_at_ms", deadline_ms},
                       {"auto_revert", reverts},
                       {"retries", retries},
                       {"runs_to_completion", completes},
                       {"next", deployment.next},
                       {"failure", std::move(failure)}});
}

Json whole_deployment_view(const std::vector<DeploymentPart>& parts, const Surroundings& around) {
  const auto deciding =
      std::min_element(parts.begin(), parts.end(),
                       [](const auto& a, const auto& b) { return precedence(a) < precedence(b); });
  Json apps = Json::array();
  for (const DeploymentPart& part : parts) {
    apps.push(part_view(part, around));
  }
  const Json decides = apps.items()[static_cast<std::size_t>(deciding - parts.begin())];
  return Json::object({{"id", deciding->deployment->id},
                       {"state", decides["state"]},
                       {"reason", decides["reason"]},
                       {"message", decides["message"]},
                       {"app", *deciding->app},
                       {"started_at_ms", deciding->deployment->started_ms},
                       {"ended_at_ms", deciding->deployment->ended_ms},
                       {"apps", std::move(apps)}});
}

template <typename Visit>
void each_deployment_part(const core::Core& core, const Visit& visit) {
  for (const auto& [name, entry] : core.apps()) {
    for (const core::AppDeployment& deployment : entry.status.deployments) {
      visit(DeploymentPart{&name, &entry, &deployment});
    }
  }
  for (const auto& [name, deployment] : core.deleted_deployments()) {
    visit(DeploymentPart{&name, nullptr, &deployment});
  }
}

}  // namespace

DeploymentState shown_state(const core::Core::Entry& entry, const core::AppDeployment& deployment) {
  return deployment.state == DeploymentState::running && entry.on_hold ? DeploymentState::paused
                                                                       : deployment.state;
}

Json app_status_view(const core::Core::Entry& entry, const Surroundings& around) {
  const core::Census census = core::census_of(entry);
  const core::Health health = health_with_capacity(entry, census, around);
  return Json::object({{"state", core::to_string(health.state)},
                       {"reason", health.cause.reason},
                       {"message", health.cause.message},
                       {"last_line", health.last_line},
                       {"since_at_ms", entry.status.health_since_ms},
                       {"desired", census.desired},
                       {"ready", census.ready},
                       {"updated", census.updated},
                       {"completed", census.finished},
                       {"restarts", entry.status.restarts}});
}

Json last_deployment_view(const core::Core::Entry& entry, const Surroundings& around) {
  if (entry.status.deployments.empty()) {
    return {};
  }
  const core::AppDeployment& last = entry.status.deployments.back();
  const DeploymentPart part{&entry.app.name, &entry, &last};
  const core::Cause cause = core::is_deploying(entry.status)
                                ? cause_of(part, core::census_of(entry), around)
                                : last.cause;
  Json reverts;
  for (const core::AppDeployment& earlier : entry.status.deployments) {
    if (last.is_revert && earlier.next == last.id) {
      reverts = Json::object({{"version", earlier.version},
                              {"reason", earlier.cause.reason},
                              {"message", earlier.cause.message}});
    }
  }
  return Json::object({{"id", last.id},
                       {"reverts", std::move(reverts)},
                       {"state", core::to_string(part.state())},
                       {"reason", cause.reason},
                       {"message", cause.message},
                       {"started_at_ms", last.started_ms},
                       {"ended_at_ms", last.ended_ms}});
}

Json deployment_part_view(const core::Core::Entry& entry, const std::string& id) {
  const auto& all = entry.status.deployments;
  const auto found = std::ranges::find(all, id, &core::AppDeployment::id);
  return found == all.end() ? Json() : part_view({&entry.app.name, &entry, &*found}, {});
}

void add_instance_status(const core::Core::Entry& entry, const core::Instance& instance,
                         Json* row) {
  const bool ready = core::Core::is_good(entry, instance);
  const bool has_no_check = instance.probe == unchecked_probe;
  const bool is_checked = !has_no_check && instance.phase == core::Phase::running &&
                          core::has_checks(core::Core::ran(entry, instance));
  const char* state = !is_checked                                            ? "none"
                      : ready                                                ? "healthy"
                      : instance.healthy == false || !instance.probe.empty() ? "unhealthy"
                                                                             : "starting";
  row->set("ready", ready)
      .set("health_state", state)
      .set("probe",
           has_no_check || instance.phase != core::Phase::running ? std::string() : instance.probe)
      .set("crash_loop", core::recent_crashes(entry, instance) >= core::crash_loop_min);
}

void add_version_mark(const core::VersionMark* mark, Json* row) {
  row->set("mark", mark == nullptr   ? ""
                   : mark->is_stable ? "stable"
                                     : "failed")
      .set("mark_reason", mark == nullptr ? "" : mark->cause.reason)
      .set("mark_message", mark == nullptr ? "" : mark->cause.message);
}

std::vector<Json> deployment_views(const core::Core& core, const DeploymentQuery& query,
                                   const Surroundings& around) {
  constexpr std::size_t listed_max = 100;
  // No two deployments start at the same time.
  std::map<std::int64_t, std::vector<DeploymentPart>, std::greater<>> found;
  each_deployment_part(core, [&](const DeploymentPart& part) {
    if ((query.id.empty() || part.deployment->id == query.id) &&
        (query.app.empty() || *part.app == query.app) && query.sees(*part.app)) {
      found.try_emplace(part.deployment->started_ms);
      if (found.size() > listed_max) {
        found.erase(std::prev(found.end()));
      }
    }
  });
  each_deployment_part(core, [&](const DeploymentPart& part) {
    const auto listed = found.find(part.deployment->started_ms);
    if (listed != found.end() && query.sees(*part.app)) {
      listed->second.push_back(part);
    }
  });
  std::vector<Json> views;
  views.reserve(found.size());
  for (const auto& [started_ms, parts] : found) {
    views.push_back(whole_deployment_view(parts, around));
  }
  return views;
}

}  // namespace synod::services
