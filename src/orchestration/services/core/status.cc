// Maintains each app's status: the outcome of its deployments, the progress deadline, the marks of
// its versions. It is stored with the app, so a new leader continues where this one stopped.
#include "orchestration/services/core/status.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/health.h"
#include "orchestration/services/core/images/digests.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/past.h"
#include "orchestration/services/core/replacements/checks.h"
#include "orchestration/services/core/storage/replaced_volumes.h"
#include "orchestration/services/core/suspensions/suspensions.h"
#include "orchestration/services/core/words.h"

namespace synod::services::core {
namespace {

// Without a check, a command that exits at once would be reported as deployed.
constexpr Duration unchecked_start_time = Duration::millis(500);
// A crash loop this soon after a version was marked stable revokes the mark. Later it is more
// likely to be the fault of something else.
constexpr Duration stable_probation = Duration::seconds(600);
// An instance that crashes more rarely than this is not in a crash loop.
constexpr Duration crash_loop_life_max = Duration::seconds(300);
// What is left of a deadline at least, after the scheduler could not act.
constexpr Duration deadline_respite = Duration::seconds(10);
constexpr std::size_t deleted_deployments_max = 1000;
constexpr std::size_t stored_text_max = 400;

std::string shortened(std::string text) {
  if (text.size() > stored_text_max) {
    std::size_t size = stored_text_max;
    while (size > 0 && (static_cast<unsigned char>(text[size]) & 0xc0) == 0x80) {
      --size;  // not within a UTF-8 sequence
    }
    text.resize(size);
    text += "...";
  }
  return text;
}

bool is_tracked(const Core::Entry& entry) { return !entry.app.name.starts_with(run_prefix); }

bool is_running(const AppDeployment& deployment) {
  return deployment.state == DeploymentState::running;
}

void end_deployments(Core::Entry& entry, DeploymentState state, const Cause& cause,
                     std::int64_t at_ms, const std::string& next = "") {
  for (AppDeployment& deployment : entry.status.deployments) {
    if (is_running(deployment)) {
      deployment.state = state;
      deployment.cause = cause;
      deployment.ended_ms = at_ms;
      deployment.next = next;
    }
  }
  entry.status.clock = {};
  entry.tracking.is_dirty = true;
}

void set_mark(Core::Entry& entry, VersionMark mark) {
  std::vector<VersionMark>& marks = entry.status.marks;
  std::erase_if(marks, [&](const VersionMark& one) { return one.version_ms == mark.version_ms; });
  marks.push_back(std::move(mark));
  if (marks.size() > versions_max) {
    marks.erase(marks.begin());
  }
  entry.tracking.is_dirty = true;
}

// A version that was stable stays so if scaling it fails.
void mark_failed(Core::Entry& entry, std::int64_t version_ms, const Cause& cause,
                 std::int64_t at_ms) {
  const VersionMark* mark = mark_of(entry.status, version_ms);
  const bool revokes = mark != nullptr && mark->is_stable && cause.reason == reasons::crash_loop &&
                       at_ms - mark->marked_ms < stable_probation.millis();
  if (mark == nullptr || revokes) {
    set_mark(entry, {version_ms, false, at_ms, cause});
  }
}

void mark_stable(Core::Entry& entry, std::int64_t at_ms) {
  const VersionMark* mark = mark_of(entry.status, entry.app.configured_ms);
  if (mark == nullptr || !mark->is_stable) {
    set_mark(entry, {entry.app.configured_ms, true, at_ms, {}});
  }
}

// `before` was still being deployed when `event` replaced it.
void supersede(Core::Entry& entry, const App& before, const Deploy& event) {
  const AppDeployment& last = entry.status.deployments.back();
  if (last.failure) {
    mark_failed(entry, before.configured_ms, {reasons::instance_failed, last.failure->message},
                event.at_ms);
  } else if (entry.status.clock.best == 0 && before.instances != 0) {
    const Cause& then = entry.status.health.cause;
    const bool explains =
        then.reason == reasons::health_check_failing || then.reason == reasons::unschedulable;
    mark_failed(entry, before.configured_ms,
                explains ? then : Cause{reasons::never_ready, "no instance became ready"},
                event.at_ms);
  }
  const std::string by = event.by.empty() ? "" : " by " + event.by;
  if (!event.undoes.empty()) {
    end_deployments(entry, DeploymentState::rolled_back, {reasons::cancelled, "cancelled" + by},
                    event.at_ms, event.id);
  } else {
    end_deployments(entry, DeploymentState::failed,
                    {reasons::superseded, "superseded by a later deployment" + by}, event.at_ms,
                    event.id);
  }
}

Cause success_of(const Core::Entry& entry, const Census& census) {
  const std::string of_all = " of " + std::to_string(census.desired) + " instances ";
  return entry.app.keeps_result && census.finished != 0 && census.updated == 0
             ? Cause{reasons::completed, std::to_string(census.finished) + of_all + "completed"}
             : Cause{reasons::ready, std::to_string(census.updated) + of_all + "ready"};
}

// Whether the deployment is responsible for the time that passes.
bool counts_towards_deadline(const Core::Entry& entry, const Census& census) {
  const bool in_canary_step = Core::canary_share(entry) && entry.canary_since;
  const bool only_stops = census.stopping != 0 && census.unready == 0;
  const bool works = entry.app.completes && census.unready == 0;
  // A pull that hangs is repeated without end.
  const bool first_pull = census.pulling != nullptr && census.pulling->losses == 0;
  // After one crash the rollout waits for a time of its own, until that is forgotten.
  const Instance* crashed = crashed_when_ready(entry);
  const bool recovers =
      crashed != nullptr && crashed->crashes.count == 1 && Core::is_good(entry, *crashed);
  return !entry.removed && !entry.on_hold && !entry.waits() && !in_canary_step && !works &&
         !recovers && !first_pull && !only_stops && !suspended_health(entry);
}

// A new instance has failed, and the app asks to be rolled back without waiting for the deadline.
bool reverts_at_once(const Core& core, const Core::Entry& entry) {
  const AppDeployment& deployment = entry.status.deployments.back();
  if (!entry.app.auto_revert || !deployment.failure || deployment.is_revert) {
    return false;
  }
  const auto label = entry.app.labels.find("deployment.revert_on_failure");
  const VersionMark* own = mark_of(entry.status, entry.app.configured_ms);
  return label != entry.app.labels.end() && label->second == "true" &&
         (own == nullptr || !own->is_stable) &&
         last_stable_version(core, entry.app.name).has_value();
}

// A canary is rolled back whatever `autoRevert` says, also if it could not begin.
bool wants_revert(const Core::Entry& entry) {
  return entry.app.auto_revert || (has_failed_pull(entry) && !entry.app.canary.empty());
}

// The version to which its failed deployment is to be rolled back.
std::optional<App> revert_target(const Core& core, const Core::Entry& entry) {
  const VersionMark* own = mark_of(entry.status, entry.app.configured_ms);
  const bool may_revert = wants_revert(entry) && !entry.status.deployments.back().is_revert &&
                          (own == nullptr || !own->is_stable);
  return may_revert ? last_stable_version(core, entry.app.name) : std::nullopt;
}

// Fewer instances were part of what has failed, unless the app was scaled afterwards.
std::uint32_t instances_after_revert(const Core::Entry& entry) {
  const bool is_scaled = entry.app.scaled_ms > entry.app.configured_ms;
  return is_scaled || !entry.former || entry.former->scaled_ms >= entry.app.scaled_ms
             ? entry.app.instances
             : std::max(entry.app.instances, entry.former->instances);
}

// Returns when the deadline expires; nullopt: the clock is stopped.
std::optional<Instant> advance_clock(Core::Entry& entry, const Census& census, Instant now,
                                     std::int64_t now_ms) {
  ProgressClock& clock = entry.status.clock;
  const Duration deadline = progress_deadline_of(entry.app);
  const bool was_running = clock.since_ms != 0;
  if (was_running && !clock.since) {  // started by the last leader
    const Duration passed = Duration::millis(std::max<std::int64_t>(now_ms - clock.since_ms, 0));
    clock.elapsed =
        std::min(clock.elapsed + passed, deadline - std::min(deadline, deadline_respite));
    clock.since_ms = 0;
  }
  if (census.counted > clock.best) {
    clock = {census.counted, {}, 0, {}};
  }
  const bool runs = counts_towards_deadline(entry, census);
  if (runs && !clock.since) {
    clock.since = now;
    clock.since_ms = now_ms;
  } else if (!runs && clock.since) {
    clock = {clock.best, clock.elapsed + (now - *clock.since), 0, {}};
  }
  entry.tracking.is_dirty = entry.tracking.is_dirty || (runs != was_running && !entry.removed);
  return clock.since ? std::optional(*clock.since + (deadline - clock.elapsed)) : std::nullopt;
}

// Texts change often, and so do reasons during a deployment: they alone cause no write.
void record_health(Core::Entry& entry, Health health, std::int64_t now_ms) {
  AppStatus& status = entry.status;
  const bool is_new = health.state != status.health.state || status.health.cause.reason.empty();
  const bool is_on_its_way =
      health.state == HealthState::progressing || health.state == HealthState::pending;
  if (is_new || (!is_on_its_way && health.cause.reason != status.health.cause.reason)) {
    status.health_since_ms = now_ms;
    entry.tracking.is_dirty = true;
  }
  status.health = std::move(health);
}

}  // namespace

const VersionMark* mark_of(const AppStatus& status, std::int64_t version_ms) {
  const auto mark =
      std::find_if(status.marks.begin(), status.marks.end(),
                   [version_ms](const VersionMark& one) { return one.version_ms == version_ms; });
  return mark == status.marks.end() ? nullptr : &*mark;
}

bool is_deploying(const AppStatus& status) {
  return !status.deployments.empty() && is_running(status.deployments.back());
}

// `before`: null if the app was not there, or was being deleted.
void Core::begin_deployment(Entry& entry, const App* before, const Deploy& event) {
  entry.overrides = event.overrides;
  AppStatus& status = entry.status;
  const bool is_known = !status.deployments.empty() && status.deployments.back().id == event.id &&
                        status.deployments.back().started_ms == event.at_ms;
  if (!is_tracked(entry) || is_known) {
    return;
  }
  const bool continues = before != nullptr && !entry.removed && event.undoes.empty() &&
                         runs_the_same(*before, entry.app);
  const std::optional<Cause> revert = std::exchange(entry.tracking.revert, std::nullopt);
  if (revert && event.reverts) {
    end_deployments(entry, DeploymentState::rolled_back, *revert, event.at_ms, event.id);
  } else if (continues) {
    entry.tracking.revert = revert;
  } else if (is_deploying(status) && before != nullptr) {
    supersede(entry, *before, event);
  } else if (is_deploying(status) && !entry.removed) {
    end_deployments(entry, DeploymentState::failed,
                    {reasons::superseded, "the app was created again"}, event.at_ms, event.id);
  }
  AppDeployment deployment{event.id, event.at_ms, 0, version_number(entry.app)};
  deployment.is_revert = event.reverts;
  status.deployments.push_back(std::move(deployment));
  if (status.deployments.size() > app_deployments_max) {
    status.deployments.erase(status.deployments.begin());
  }
  status.clock = {};
  status.is_stalled = false;
}

// Called while the instance still has the task that ended.
void Core::record_end(Entry& entry, Instance& instance, const Update& event, Duration lived) {
  const bool was_asked = instance.phase == Phase::stopping || instance.phase == Phase::leaving ||
                         !instance.preempted_by.empty();
  if (was_asked ||
      (event.state == TaskState::finished && entry.app.restart != RestartPolicy::always)) {
    return;
  }
  ++entry.status.restarts;
  entry.tracking.is_dirty = true;
  const bool is_killed_by_others = event.state == TaskState::killed && instance.healthy != false;
  if (is_killed_by_others || event.drained || event.agent_restarted ||
      event.state == TaskState::lost) {
    return;
  }
  Crashes& crashes = instance.crashes;
  const std::uint32_t count = recent_crashes(entry, instance) + 1;
  if (instance.started_ms != 0) {  // a new leader has seen only the end of its life
    lived = std::max(lived, Duration::millis(event.at_ms - instance.started_ms));
  }
  // Longer than it has just run, or one that fails every other minute is healthy in between.
  const Duration span = lived > crash_loop_life_max ? Duration() : lived * 2;
  const bool was_ready = instance.proven || instance.check_results.first_success_ms != 0 ||
                         (count > 1 && crashes.was_ready);
  crashes = {count,
             ran(entry, instance).configured_ms,
             std::max(span, recovers_after(entry.app, instance.failures + 1)),
             shortened(instance.last),
             shortened(event.last_lines.substr(event.last_lines.rfind('\n') + 1)),
             was_ready};
  mark(entry, instance.index);
  for (AppDeployment& deployment : entry.status.deployments) {
    // Of an instance that ran before the deployment, it says nothing about the deployment.
    if (is_running(deployment) && instance.version == entry.app.version &&
        (instance.staged_ms >= deployment.started_ms || entry.former)) {
      deployment.failure = {place_of(instance.index), crashes.cause, crashes.last_line};
    }
  }
}

void Core::update_status(Entry& entry, Instant now, Effects& effects) {
  StatusTracking& tracking = entry.tracking;
  if (!is_tracked(entry)) {
    tracking.is_unconfirmed = false;  // nothing is stored that could stand in
    return;
  }
  if (entry.status.deployments.empty() && plans_.contains(entry.deployment)) {
    // Begun by an earlier release.
    entry.status.deployments.push_back(
        {entry.deployment, plans_.at(entry.deployment).at_ms, 0, version_number(entry.app)});
  }
  // An assessment looks at every instance, so a large app does not get one for each event.
  constexpr std::size_t few = 200;
  const auto count = static_cast<std::int64_t>(entry.instances.size());
  const Instant earliest = tracking.assessed_at + Duration::micros(50) * count;
  std::optional<Instant> next;
  if (entry.instances.size() > few && now < earliest) {
    next = earliest;
  } else if (tracking.is_unconfirmed && !knows_what_runs(now, entry.app.name)) {
    next = known_at_;
  } else {
    tracking.is_unconfirmed = false;
    tracking.assessed_at = now;
    work_left_ -= count;
    next = assess(entry, now, effects);
  }
  set_status_alarm(entry, next);
  if (tracking.is_dirty && !entry.removed) {
    dirty_statuses_.insert(entry.app.name);
  }
}

void Core::set_status_alarm(Entry& entry, std::optional<Instant> at) {
  if (const auto former = std::exchange(entry.tracking.alarm, at)) {
    status_alarms_.erase({*former, entry.app.name});
  }
  if (at) {
    status_alarms_.insert({*at, entry.app.name});
  }
}

// Returns when to look again, unless something happens before.
std::optional<Instant> Core::assess(Entry& entry, Instant now, Effects& effects) {
  const Census census = census_of(entry);
  const std::int64_t now_ms = wall_ms(now);
  if (entry.status.is_stalled && is_there(entry)) {
    entry.status.is_stalled = false;
    entry.tracking.is_dirty = true;
  }
  std::optional<Instant> next;
  if (is_deploying(entry.status)) {
    next = assess_deployment(entry, census, now, effects);
  }
  Health health = health_of(entry, census);
  const bool serves =
      health.state == HealthState::healthy || health.cause.reason == reasons::completed;
  if (serves && !is_deploying(entry.status)) {
    mark_stable(entry, now_ms);
  } else if (health.cause.reason == reasons::crash_loop) {
    mark_failed(entry, census.crashed->crashes.version_ms, health.cause, now_ms);
  }
  record_health(entry, std::move(health), now_ms);
  return next;
}

std::optional<Instant> Core::assess_deployment(Entry& entry, const Census& census, Instant now,
                                               Effects& effects) {
  if (const std::optional<Cause> cause = entry.tracking.revert) {
    if (now < entry.tracking.revert_at + deadline_respite || is_taking() || !wishes_.empty()) {
      return now + deadline_respite;
    }
    entry.tracking.revert.reset();  // the rollback was rejected, by a quota for example
    end_deployments(entry, DeploymentState::failed, *cause, wall_ms(now));
    entry.status.is_stalled = true;
    return std::nullopt;
  }
  const std::optional<Instant> deadline = advance_clock(entry, census, now, wall_ms(now));
  if (has_failed_pull(entry) ||
      (census.gave_up != nullptr && census.gave_up->version == entry.app.version)) {
    return fail_deployment(entry, health_of(entry, census).cause, now, effects);
  }
  if (reverts_at_once(*this, entry)) {
    return fail_deployment(
        entry, {reasons::instance_failed, entry.status.deployments.back().failure->message}, now,
        effects);
  }
  if (!entry.after.empty() && !entry.failed_dependency.empty() &&
      !deferred_.contains(entry.app.name)) {
    // Its own version has not run: it is neither marked nor rolled back.
    effects.push_back(Note{entry.app.name, 0, "deployment_failed",
                           "deployment failed: " + entry.failed_dependency, "", ""});
    end_deployments(entry, DeploymentState::failed,
                    {reasons::dependency_failed, shortened(entry.failed_dependency)}, wall_ms(now));
    return std::nullopt;
  }
  const bool loops = census.sound < census.ready && entry.status.deployments.back().failure;
  if (!loops && is_there(entry)) {
    const Instant settled = census.last_start + unchecked_start_time;
    if (census.updated != 0 && !has_checks(entry.app) && now < settled) {
      return settled;
    }
    if (!entry.beyond_quota.empty()) {
      end_deployments(entry, DeploymentState::failed, health_of(entry, census).cause, wall_ms(now));
      return std::nullopt;
    }
    end_deployments(entry, DeploymentState::succeeded, success_of(entry, census), wall_ms(now));
    if (census.updated != 0 && census.sound == census.ready) {
      mark_stable(entry, wall_ms(now));
    }
    return std::nullopt;
  }
  if (!deadline || now < *deadline) {
    return deadline;
  }
  if (!subscribed_) {
    return now + deadline_respite;
  }
  const bool is_idle = census.unready == 0 && !replacement_obstacle(entry);
  if (is_idle && (census.counted < census.updated || entry.discovers_until)) {
    return std::nullopt;  // an instance is about to count, or to fail: either brings it here again
  }
  const char* stuck = is_idle && entry.former ? ", and none can be started or replaced" : "";
  return fail_deployment(entry,
                         {reasons::progress_deadline_exceeded,
                          "no progress for " + in_words(progress_deadline_of(entry.app)) + ": " +
                              health_of(entry, census).cause.message + stuck},
                         now, effects);
}

// The plan stays, and so do the attempts: Marathon's clients take a plan that is gone for a
// success.
std::optional<Instant> Core::fail_deployment(Entry& entry, const Cause& cause, Instant now,
                                             Effects& effects) {
  const std::optional<App> target = revert_target(*this, entry);
  const std::string obstacle = target ? why_leaves_newest_data(*this, *target, {}) : "";
  if (target && obstacle.empty()) {
    effects.push_back(Note{entry.app.name, 0, "went_back",
                           "deployment failed (" + cause.message + "): rolling back to version " +
                               std::to_string(version_number(*target)),
                           "", ""});
    revert(entry, *target, cause, now);
    return now + deadline_respite;
  }
  effects.push_back(Note{entry.app.name, 0, "deployment_failed",
                         "deployment failed: " + cause.message +
                             (obstacle.empty() ? "" : "; it is not rolled back: " + obstacle),
                         "", ""});
  mark_failed(entry, entry.app.configured_ms, cause, wall_ms(now));
  end_deployments(entry, DeploymentState::failed, cause, wall_ms(now));
  entry.status.is_stalled = cause.reason == reasons::progress_deadline_exceeded;
  return std::nullopt;
}

// The running deployment becomes `rolled_back` together with the change that does it.
void Core::revert(Entry& entry, App target, const Cause& cause, Instant now) {
  mark_failed(entry, entry.app.configured_ms, cause, wall_ms(now));
  entry.tracking.revert = cause;
  entry.tracking.revert_at = now;
  Deploy back;
  back.now = now;
  back.at_ms = std::max(newest_ms_ + 1, wall_ms(now));
  const auto plan = plans_.find(entry.deployment);
  const std::string own = as_word(entry.app.name);
  back.id = plan == plans_.end()            ? own + "-" + std::to_string(back.at_ms) + "-back"
            : plan->second.left.size() == 1 ? entry.deployment + "-back"
                                            : entry.deployment + "-" + own + "-back";
  back.force = back.reverts = true;
  back.by = "synod";
  target.instances = instances_after_revert(entry);
  back.apps = {std::move(target)};
  newest_ms_ = back.at_ms;
  wishes_.emplace_back(std::move(back));
}

// Its record is about to be erased, and whoever follows its deletion has yet to see the end.
void Core::forget_status(Entry& entry, Instant now) {
  set_status_alarm(entry, std::nullopt);
  dirty_statuses_.erase(entry.app.name);
  end_deployments(entry, DeploymentState::succeeded, {reasons::ready, "deleted"}, wall_ms(now));
  for (AppDeployment& deployment : entry.status.deployments) {
    deleted_deployments_.emplace_back(entry.app.name, std::move(deployment));
    if (deleted_deployments_.size() > deleted_deployments_max) {
      deleted_deployments_.pop_front();
    }
  }
}

}  // namespace synod::services::core
