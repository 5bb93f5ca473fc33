#include "orchestration/services/core/health.h"

#include <algorithm>
#include <optional>

#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/core/failover/primary.h"
#include "orchestration/services/core/images/digests.h"
#include "orchestration/services/core/replacements/checks.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/scaling/rescaling.h"
#include "orchestration/services/core/suspensions/suspensions.h"
#include "orchestration/services/core/words.h"

namespace synod::services::core {
namespace {

std::string instance_name(const Core::Entry& entry, const Instance& instance) {
  return entry.app.name + "." + std::to_string(place_of(instance.index));
}

void keep_first(const Instance** first, const Instance& instance) {
  *first = *first == nullptr ? &instance : *first;
}

void count_unready(const Core::Entry& entry, const Instance& instance, Census* census) {
  ++census->unready;
  const App& app = Core::ran(entry, instance);
  switch (instance.phase) {
    case Phase::failed: keep_first(&census->gave_up, instance); break;
    case Phase::waiting: keep_first(&census->waiting, instance); break;
    case Phase::storing:
    case Phase::launching:
      keep_first(app.container.empty() && app.fetch.empty() && instance.probe.empty()
                     ? &census->starting
                     : &census->pulling,
                 instance);
      break;
    case Phase::running:
      keep_first(instance.healthy == false ? &census->unhealthy
                 : instance.probe.empty()  ? &census->starting
                                           : &census->failing_probe,
                 instance);
      break;
    default: break;
  }
}

std::string progress_text(const Core::Entry& entry, const Census& census) {
  const std::string ready = std::to_string(census.updated) + " of " +
                            std::to_string(census.desired) + (entry.former ? " new" : "") +
                            " instances ready";
  const std::uint32_t old = census.ready - census.updated;
  return old == 0 ? ready : ready + ", " + std::to_string(old) + " old still serving";
}

Cause failing_check(const Core::Entry& entry, const Instance& instance) {
  return {reasons::health_check_failing, "health check of " + instance_name(entry, instance) +
                                             " is failing" +
                                             (instance.probe.empty() ? "" : ": " + instance.probe)};
}

// Of an instance that is on its way to being ready.
std::optional<Cause> unready_cause(const Core::Entry& entry, const Census& census) {
  if (census.failing_probe != nullptr) {
    return failing_check(entry, *census.failing_probe);
  }
  if (census.waiting != nullptr) {
    return placement_cause(entry, *census.waiting);
  }
  if (census.pulling != nullptr && !census.pulling->probe.empty()) {
    return Cause{reasons::starting, instance_name(entry, *census.pulling) + " is " +
                                        census.pulling->probe + " on " +
                                        census.pulling->agent_name};
  }
  if (census.pulling != nullptr) {
    return Cause{reasons::pulling_image, instance_name(entry, *census.pulling) +
                                             " is pulling its image or files on " +
                                             census.pulling->agent_name};
  }
  return std::nullopt;
}

Cause canary_cause(const Core::Entry& entry, std::uint32_t share) {
  const std::string text = "the canary has a weight of " + std::to_string(share) +
                           "% and has received " + std::to_string(entry.trial.next().count) +
                           " requests (old version: " + std::to_string(entry.trial.former().count) +
                           ")";
  if (entry.on_hold) {
    return {reasons::awaiting_promotion, text + "; waiting to be promoted"};
  }
  return entry.canary_is_overdue ? Cause{reasons::canary_no_traffic,
                                         text + "; waiting for more requests or a manual promotion"}
                                 : Cause{reasons::canary, text};
}

// What has gone wrong with instances, the worst first.
std::optional<Health> failure_of(const Core::Entry& entry, const Census& census) {
  const HealthState bad = census.sound == 0 ? HealthState::failed : HealthState::degraded;
  if (const Instance* instance = census.gave_up) {
    if (!ensemble_of(entry.app).empty()) {
      return Health{HealthState::progressing,
                    {reasons::starting,
                     instance_name(entry, *instance) +
                         " has ended, and its ensemble starts it again: " + instance->last}};
    }
    return Health{
        bad,
        {reasons::restart_limit_reached,
         instance_name(entry, *instance) + " failed and will not be restarted: " + instance->last},
        instance->crashes.last_line};
  }
  const Instance* crashed = census.crashed;
  if (crashed != nullptr && crashed->crashes.count >= crash_loop_min) {
    return Health{bad,
                  {reasons::crash_loop, instance_name(entry, *crashed) + " is in a crash loop (" +
                                            std::to_string(crashed->crashes.count) +
                                            " failures in a row): " + crashed->crashes.cause},
                  crashed->crashes.last_line};
  }
  if (census.unhealthy != nullptr) {
    return Health{bad, failing_check(entry, *census.unhealthy)};
  }
  if (crashed != nullptr) {
    return Health{HealthState::degraded,
                  {reasons::instance_failed,
                   instance_name(entry, *crashed) + " failed recently: " + crashed->crashes.cause},
                  crashed->crashes.last_line};
  }
  return std::nullopt;
}

Health observed_health(const Core::Entry& entry, const Census& census) {
  if (entry.removed) {
    return {HealthState::progressing, waiting_for(entry, census)};
  }
  if (auto suspended = suspended_health(entry)) {
    return *suspended;
  }
  if (has_failed_pull(entry)) {
    return {census.ready == 0 ? HealthState::failed : HealthState::degraded, *entry.tracking.pull};
  }
  if (auto failure = failure_of(entry, census)) {
    return *failure;
  }
  if (!entry.after.empty() && !entry.failed_dependency.empty()) {
    return {census.ready == 0 ? HealthState::failed : HealthState::degraded,
            {reasons::dependency_failed, entry.failed_dependency}};
  }
  if (!entry.beyond_quota.empty()) {
    return {HealthState::degraded, {reasons::unschedulable, entry.beyond_quota.begin()->second}};
  }
  const bool discovers = entry.discovers_until && is_deploying(entry.status);
  if (discovers || (entry.app.completes && census.ready != 0 && census.unready == 0)) {
    return {HealthState::progressing, waiting_for(entry, census)};
  }
  // A deployment ends a moment after its instances are ready, if they have no checks.
  const bool has_converged = census.stopping == 0 &&
                             census.counted + census.finished == census.desired &&
                             census.counted == census.ready;
  const bool is_changing =
      (is_deploying(entry.status) && !has_converged) || entry.former || entry.waits();
  if (!is_changing && census.unready == 0) {
    if (auto problem = census.ready == 0 ? std::nullopt : primary_problem(entry)) {
      return {HealthState::degraded, std::move(*problem)};
    }
    return census.desired == 0 && entry.app.global
               ? Health{HealthState::stopped, {reasons::no_matching_nodes, "no node matches"}}
           : census.desired == 0
               ? Health{HealthState::stopped, {reasons::scaled_to_zero, "scaled to 0 instances"}}
           : census.finished == census.desired
               ? Health{HealthState::stopped, {reasons::completed, "all instances have completed"}}
               : Health{HealthState::healthy, {reasons::ready, progress_text(entry, census)}};
  }
  Cause cause = waiting_for(entry, census);
  if (census.launched == 0 && (census.waiting != nullptr || entry.waits())) {
    return {HealthState::pending, std::move(cause)};
  }
  if (entry.status.is_stalled) {
    return {census.ready == 0 ? HealthState::failed : HealthState::degraded,
            {reasons::progress_deadline_exceeded,
             "the deployment exceeded its progress deadline: " + cause.message}};
  }
  if (is_changing || (cause.reason != reasons::unschedulable && Rescaling::is_growing(entry))) {
    return {HealthState::progressing, std::move(cause)};
  }
  if (cause.reason != reasons::unschedulable && cause.reason != reasons::preempted &&
      cause.reason != reasons::health_check_failing) {
    cause.reason = reasons::instances_not_ready;
  }
  return {HealthState::degraded, std::move(cause)};
}

}  // namespace

std::uint32_t recent_crashes(const Core::Entry& entry, const Instance& instance) {
  if (instance.crashes.count == 0) {
    return 0;
  }
  const App& app = instance.task_id.empty() ? Core::definition(entry, instance.index)
                                            : Core::ran(entry, instance);
  return instance.crashes.version_ms == app.configured_ms ? instance.crashes.count : 0;
}

const Instance* crashed_when_ready(const Core::Entry& entry) {
  if (entry.status.restarts == 0 || !entry.former || Core::is_relocating(entry)) {
    return nullptr;
  }
  for (const auto& [index, instance] : entry.instances) {
    if (instance.crashes.was_ready && instance.crashes.version_ms == entry.app.configured_ms &&
        instance.phase != Phase::finished && entry.places.contains(place_of(index))) {
      return &instance;
    }
  }
  return nullptr;
}

Census census_of(const Core::Entry& entry) {
  Census census;
  census.desired = entry.removed ? 0 : entry.app.instances;
  for (const auto& [index, instance] : entry.instances) {
    if (instance.phase == Phase::resting || instance.phase == Phase::finished) {
      census.finished += instance.phase == Phase::finished ? 1 : 0;
      continue;
    }
    const std::uint32_t crashes = recent_crashes(entry, instance);
    if (crashes > (census.crashed == nullptr ? 0 : census.crashed->crashes.count)) {
      census.crashed = &instance;
    }
    if (instance.phase == Phase::leaving || instance.phase == Phase::stopping) {
      ++census.stopping;
      if (!instance.preempted_by.empty()) {  // nothing replaces it
        ++census.unready;
        keep_first(&census.waiting, instance);
      }
      continue;
    }
    census.launched += instance.task_id.empty() ? 0 : 1;
    if (!Core::is_good(entry, instance)) {
      count_unready(entry, instance, &census);
      continue;
    }
    ++census.ready;
    census.sound += crashes < crash_loop_min ? 1 : 0;
    if (instance.version == entry.app.version) {
      ++census.updated;
      census.counted += crashes == 0 && !Core::proof_due(entry, instance) ? 1 : 0;
      census.last_start = std::max(census.last_start, instance.since);
    }
  }
  if (entry.looked_at) {  // instances of a large app are created over several steps
    const std::uint32_t known = census.ready + census.unready + census.finished;
    census.unready += entry.places.size() > known ? 1 : 0;
  }
  return census;
}

Cause placement_cause(const Core::Entry& entry, const Instance& instance) {
  const App& app = Core::definition(entry, instance.index);
  std::string text = placement::summarize(rejected_offers(entry));
  const std::string name = instance_name(entry, instance);
  if (is_in_doubt(entry.app, instance)) {
    return {reasons::unschedulable,
            name + " may still run on " + instance.home_name + ", which was lost, and " +
                (app.stops_after == Duration() ? "is not started a second time"
                                               : "waits for the end of its lease")};
  }
  if (!instance.preempted_by.empty()) {
    return {reasons::preempted, name + " was " + preemption_text(entry.app, instance.preempted_by)};
  }
  if (instance.nomination && !instance.nomination->victims.empty()) {
    return {reasons::waiting_for_offer, name +
                                            " is waiting for the instances that it preempted on " +
                                            instance.nomination->agent_name + " to stop"};
  }
  const auto node = entry.nodes.find(instance.index);
  const std::string& only =
      node == entry.nodes.end() ? entry.tried.required_agent : node->second.name;
  if (!only.empty()) {
    const std::string where = only + (app.colocated ? ", where its group runs" : "");
    return text.empty()
               ? Cause{reasons::waiting_for_offer, name + " is waiting for capacity on " + where}
               : Cause{reasons::unschedulable,
                       name + " cannot be placed on " + where + ": " + text};
  }
  if (!uses_unreserved(app)) {
    text += text.empty() ? "" : " reserved for the role " + reserved_role(app);
  }
  return text.empty()
             ? Cause{reasons::waiting_for_offer, name + " is waiting for a node with capacity"}
             : Cause{reasons::unschedulable, name + " cannot be placed: " + text};
}

Cause waiting_for(const Core::Entry& entry, const Census& census) {
  if (entry.removed) {
    return {reasons::deleting,
            "being deleted: " + std::to_string(entry.instances.size()) + " instances left"};
  }
  if (auto suspended = suspended_health(entry)) {
    return suspended->cause;
  }
  const auto share = Core::canary_share(entry);
  if (entry.on_hold) {
    return share && entry.canary_passed ? canary_cause(entry, *share)
                                        : Cause{reasons::paused, "the deployment is paused: " +
                                                                     progress_text(entry, census)};
  }
  if (entry.status.awaits_image) {
    return entry.tracking.pull.value_or(
        Cause{reasons::pulling_image, entry.app.image.name.empty()
                                          ? "its new image or files are being copied to its nodes"
                                          : "pulling the image " + entry.app.image.name});
  }
  if (!entry.after.empty()) {
    const std::size_t others = entry.after.size() - 1;
    const auto condition = Core::condition_on(entry.app, *entry.after.begin());
    const char* goal = others != 0                         ? " to be ready"
                       : condition == Condition::completed ? " to complete"
                       : condition == Condition::started   ? " to start"
                                                           : " to be ready";
    return {reasons::waiting_for_dependency,
            "waiting for " + *entry.after.begin() +
                (others == 0 ? "" : " and " + std::to_string(others) + " more") + goal};
  }
  if (auto cause = unready_cause(entry, census)) {
    return *cause;
  }
  if (auto cause = replacement_obstacle(entry)) {
    return *cause;
  }
  if (share) {
    return canary_cause(entry, *share);
  }
  if (entry.app.completes && census.ready != 0 && !entry.former) {
    return {reasons::running_to_completion,
            std::to_string(census.finished) + " of " + std::to_string(census.desired) +
                " instances completed, " + std::to_string(census.ready) + " running"};
  }
  if (entry.discovers_until && census.desired == 0) {
    return {reasons::starting, "looking for matching nodes"};
  }
  const std::string progress = progress_text(entry, census);
  if (const Instance* crashed = crashed_when_ready(entry)) {
    return {reasons::rolling_update, progress + "; no more are replaced until " +
                                         instance_name(entry, *crashed) +
                                         " has recovered from its crash"};
  }
  if (census.unready == 0 && census.counted < census.updated &&
      entry.app.min_healthy > Duration()) {
    return {reasons::min_healthy_time,
            progress + "; each must stay healthy for " + in_words(entry.app.min_healthy)};
  }
  if (entry.former) {
    return {entry.move                   ? reasons::rebalancing
            : Core::is_relocating(entry) ? reasons::draining
                                         : reasons::rolling_update,
            progress};
  }
  const bool scales = entry.app.scaled_ms > entry.app.configured_ms;
  return {scales ? reasons::scaling : reasons::starting,
          census.stopping == 0 ? progress
                               : progress + ", " + std::to_string(census.stopping) + " stopping"};
}

Health health_of(const Core::Entry& entry, const Census& census) {
  Health observed = observed_health(entry, census);
  if (!entry.tracking.is_unconfirmed || entry.removed) {
    return observed;
  }
  // To a new leader every task looks as if it were starting. What the last one stored is closer.
  const Health& stored = entry.status.health;
  const bool was_bad = stored.state == HealthState::degraded || stored.state == HealthState::failed;
  if (!was_bad && failure_of(entry, census)) {
    return observed;
  }
  return stored.cause.reason.empty()
             ? Health{HealthState::progressing,
                      {reasons::starting, "waiting for a master to report its tasks"}}
             : stored;
}

}  // namespace synod::services::core
