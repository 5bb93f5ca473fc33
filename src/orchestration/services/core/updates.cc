// What the updates of a task mean for its instance: its start, its checks and its end.
#include <algorithm>

#include "orchestration/services/core/containers/restarts.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/core/eviction/at_most_once.h"
#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/core/failover/lost_nodes.h"
#include "orchestration/services/core/failover/primary.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/homes.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/core/words.h"

namespace synod::services::core {
namespace {

// The agent says itself after a minute that an executor has not come. Images and files take as long
// as the network wants, and are there sooner on the next try.
constexpr Duration begin_patience = Duration::seconds(90);
constexpr Duration download_patience = Duration::seconds(600);
constexpr std::uint32_t patience_doublings_max = 6;
// A start that the machine failed is made elsewhere at once, so often; then it counts as any other.
constexpr std::uint32_t elsewhere_tries_max = 3;

// Whether the end was ours. A run that has completed before its preemption took effect is done.
bool settle_preemption(const App& app, const Update& event, Instance* instance) {
  if (instance->preempted_by.empty()) {
    return instance->phase == Phase::stopping || instance->phase == Phase::leaving ||
           instance->eviction == Eviction::stored;
  }
  if (event.state == TaskState::finished && app.restart != RestartPolicy::always) {
    instance->preempted_by.clear();
    return false;
  }
  instance->last = preemption_text(app, instance->preempted_by);
  instance->ends_for_good |= !survives_eviction(app);
  return true;
}

bool survives_reboot(const App& app) { return is_service(app) && !runs_at_most_once(app); }

// One with a home waits for its agent instead, where its task may still run.
bool is_lost_for_good(const App& app, const Instance& instance, const Update& event) {
  return event.state == TaskState::lost && runs_at_most_once(app) &&
         (event.agent_gone ? instance.home.empty() : instance.phase == Phase::running);
}

// Whoever ends a machine ends what runs there: that is no failure of the app. Its own checks end
// it in the same way, and that is one.
bool is_ended_by_others(const Instance& instance, const Update& event) {
  return event.state == TaskState::killed && instance.healthy != false;
}

// A drain or a reboot has ended it, which uses up no retry.
bool restarts_elsewhere(const App& app, const Update& event) {
  return is_service(app)
             ? event.drained || (event.agent_restarted && app.restart == RestartPolicy::never &&
                                 survives_reboot(app))
             : event.drained && event.state != TaskState::finished && survives_eviction(app);
}

// Until it runs, `probe` holds the init step that its executor has named, and `passes_since` when
// that began. True if the step has changed.
bool hear_init_step(Instance& instance, const Update& event) {
  const bool names_step =
      event.state == TaskState::starting && !event.uuid.empty() && !event.message.empty();
  if (instance.phase != Phase::launching || (!names_step && event.state != TaskState::running)) {
    return false;
  }
  const std::string step = names_step ? event.message : "";
  if (std::exchange(instance.probe, step) == step) {
    return false;
  }
  instance.passes_since = event.now;
  return true;
}

// True if what its checks say has changed.
bool hear_probe(const App& app, const Update& event, bool is_passing, Instance& instance) {
  std::string probe = event.probe;
  if (probe.empty() && event.answered && !app.readiness.empty() && !instance.ready) {
    probe = "the readiness check returned " + std::to_string(*event.answered);
  }
  // An update that says nothing of checks leaves the last result as it is.
  if (probe != instance.probe && (!probe.empty() || is_passing || event.healthy == true)) {
    instance.probe = std::move(probe);
    return true;
  }
  return false;
}

// A task that was asked to end has been in its phase only since then.
Duration lifetime_of(const Instance& instance, const Update& end, bool asked) {
  const bool is_timed = asked && instance.started_ms != 0 && end.at_ms > instance.started_ms;
  return is_timed ? Duration::millis(end.at_ms - instance.started_ms) : end.now - instance.since;
}

// Who failed early is tried on another machine next. What the master refuses, or what never reached
// its agent, tells nothing about either.
void blame(const App& app, const Instance& instance, const Update& event, Machines& machines) {
  const bool is_failure = event.state != TaskState::finished && event.state != TaskState::killed;
  if (is_failure && !event.agent_gone && !event.drained && !event.unknown &&
      event.source != "master") {
    machines.failed(instance.agent_id, app.name, !event.never_began, event.now);
  }
}

// Each attempt to complete counts, however long it took.
bool has_recovered(const App& app, const Instance& instance, Duration lived) {
  return instance.phase == Phase::running && !counts_attempts(app) &&
         lived >= recovers_after(app, instance.failures);
}

bool keeps_room_without_volumes(const Instance& instance) {
  return instance.home.empty() && instance.nomination && instance.nomination->victims.empty();
}

}  // namespace

// Whether the task's end is being recorded: then it is acknowledged when that is done, however
// often and by whomever it is told until then.
bool Core::waits_for_record(const Update& event) {
  const auto it = unacknowledged_.find(event.task_id);
  if (it == unacknowledged_.end()) {
    return false;
  }
  if (it->second.uuid.empty()) {
    it->second.uuid = event.uuid;  // what came first was the answer of a reconciliation
  }
  return true;
}

void Core::on(const Update& event, Effects& effects) {
  reconciler_.answered(event.task_id);
  const bool ran_before = untold_.erase(event.task_id) != 0 && event.uuid.empty();
  auto [entry, instance] = find_task(event.task_id);
  if (instance == nullptr && waits_for_record(event)) {
    return;
  }
  if (instance != nullptr && is_terminal(event.state)) {
    ended(*entry, *instance, event, effects);
    if (is_over(instance->phase)) {
      unacknowledged_[event.task_id] = Acknowledge{event.task_id, event.agent_id, event.uuid};
      writes_[store(*entry)].ends.push_back(event.task_id);
      return;
    }
  }
  if (!event.uuid.empty()) {
    effects.push_back(Acknowledge{event.task_id, event.agent_id, event.uuid});
  }
  if (is_terminal(event.state)) {
    const std::string name = asker_of(event);
    const auto asker = name.empty() ? apps_.end() : apps_.find(name);
    return asker == apps_.end() ? surely_ended(event, effects)
                                : hear_of_home(asker->second, event, effects);
  }
  if (instance != nullptr && event.state == TaskState::running) {
    instance->may_have_volumes = event.may_have_volumes;
    confirm_image_volumes(*this, *entry, *instance, event.volumes, volumes_);
    confirm_volumes(*this, *entry, *instance, volumes_);
    if (std::exchange(instance->home_is_new, false)) {  // also if it is to end: it may have written
      mark(*entry, instance->index);
      entry->tracking.is_dirty |= !entry->app.volumes.empty();
    }
    machines_.began(instance->agent_id, entry->app.name);
    // A single run that was late has been, after all.
    instance->ends_for_good |= instance->is_late && runs_once(entry->app);
  }
  if (instance != nullptr && hear_init_step(*instance, event)) {
    unsettled_.insert({entry->app.name, instance->index});
  }
  if (instance == nullptr) {
    found_stray(event, effects);
    std::tie(entry, instance) = find_task(event.task_id);  // if it was taken back
  } else if (event.state == TaskState::running && instance->phase == Phase::launching) {
    instance->losses = 0;
    // Whoever answers for one of the leader before does not say since when it runs.
    instance->started_ms = ran_before ? instance->staged_ms : event.at_ms;
    set_phase(*entry, *instance, Phase::running, event.now);
    effects.push_back(Note{entry->app.name, place_of(instance->index),
                           ran_before ? reconciled_note : "running", "running", instance->task_id,
                           instance->agent_id});
  } else if (instance->phase == Phase::launching) {
    instance->until = event.now + ask_again_after;
    watch(*entry, *instance);
  }
  if (instance != nullptr && !event.address.empty() && instance->address != event.address &&
      ran(*entry, *instance).bridged) {
    instance->address = event.address;
    instance->exposed = event.exposed;
    unsettled_.insert({entry->app.name, instance->index});
  }
  if (instance != nullptr && instance->phase == Phase::running) {
    hear_checks(*entry, *instance, event, effects);
    if (event.agent_restarted && survives_reboot(entry->app)) {  // its machine is shutting down
      stop(*entry, *instance, event.now, effects);
    }
  }
}

void Core::hear_checks(Entry& entry, Instance& instance, const Update& event, Effects& effects) {
  const App& app = ran(entry, instance);
  const bool passed = passes(app, instance);
  // The answer to a reconciliation repeats a result, and counts only if it is the first.
  if (event.healthy && (!event.uuid.empty() || event.healthy != instance.healthy)) {
    CheckResults& results = instance.check_results;
    results.failures = *event.healthy ? 0 : results.failures + 1;
    if (*event.healthy) {
      results.last_success_ms = event.at_ms;
      results.first_success_ms =
          results.first_success_ms == 0 ? event.at_ms : results.first_success_ms;
    }
    unsettled_.insert({entry.app.name, instance.index});
    hear_health(entry, instance, *event.healthy, effects);
  }
  if (event.answered) {
    hear_readiness(entry, instance, *event.answered, effects);
  }
  if (hear_primary_check(entry, instance, event, effects)) {
    unsettled_.insert({entry.app.name, instance.index});
  }
  const bool is_passing = passes(app, instance);
  if (is_passing != passed) {
    instance.passes_since = event.now;
    instance.proven = is_passing && entry.app.min_healthy == Duration();
    watch(entry, instance);
  }
  if (hear_probe(app, event, is_passing, instance)) {
    unsettled_.insert({entry.app.name, instance.index});
  }
}

// Who has checks has proven itself when they say so, and serves as long as they do.
void Core::hear_health(Entry& entry, Instance& instance, bool healthy, Effects& effects) {
  if (instance.healthy == healthy) {
    return;
  }
  instance.healthy = healthy;
  unsettled_.insert({entry.app.name, instance.index});
  effects.push_back(Note{entry.app.name, place_of(instance.index),
                         healthy ? "healthy" : "unhealthy",
                         healthy ? "its health check passes" : "its health check is failing",
                         instance.task_id, instance.agent_id});
}

// Once is enough: what it answers later is for its health checks to judge. The next leader is told.
void Core::hear_readiness(Entry& entry, Instance& instance, std::uint32_t status,
                          Effects& effects) {
  const App& app = ran(entry, instance);
  if (instance.ready || !app.ready_statuses.contains(status)) {
    return;
  }
  instance.ready = true;
  mark(entry, instance.index);
  store(entry);
  unsettled_.insert({entry.app.name, instance.index});
  effects.push_back(Note{entry.app.name, place_of(instance.index), "ready",
                         "its readiness check passes", instance.task_id, instance.agent_id});
}

void Core::ended(Entry& entry, Instance& instance, const Update& event, Effects& effects) {
  const bool asked = settle_preemption(entry.app, event, &instance);
  const Duration lived = lifetime_of(instance, event, asked);
  const bool recovered = has_recovered(entry.app, instance, lived);
  const bool by_others = is_ended_by_others(instance, event);
  instance.losses += instance.phase == Phase::launching && !asked ? 1 : 0;
  const bool has_reason = instance.is_late || !instance.preempted_by.empty();
  instance.last = has_reason ? instance.last : end_in_words(event, instance);
  effects.push_back(Note{entry.app.name, place_of(instance.index), asked ? "killed" : "ended",
                         "after " + lived_in_words(lived) + ": " + instance.last, instance.task_id,
                         instance.agent_id});
  if (!asked && !recovered) {
    blame(entry.app, instance, event, machines_);
  }
  record_end(entry, instance, event, lived);
  const bool drained = event.drained || (is_evicted(instance) && instance.must_move);
  const bool leaves_agent =
      drained || instance.must_move || is_evicted(instance) || event.agent_gone;
  drop_task(entry, instance);
  instance.is_late = false;
  review_home(entry.app, event, token_, &instance);
  withdraw_volumes(entry, instance, volumes_);
  if (instance.next_generation != 0) {
    abandon_volumes(entry, instance);
  }
  const bool is_final = !asked && is_lost_for_good(entry.app, instance, event);
  if (begin_doubt(entry.app, event, instance) || (is_final && event.agent_gone)) {
    instance.lost_task = event.task_id;  // it may come back with its agent
    lost_[event.task_id] = {entry.app.name, instance.index};
  }
  if (!instance.home.empty()) {
    store(entry);  // the next leader is to know where its volumes are
  }
  const bool given_up = event.state == TaskState::lost && !asked &&
                        planted_ == PlantedTaskBug::lost_instance_not_replaced;
  if (std::exchange(instance.ends_for_good, false) || given_up || is_final) {
    set_phase(entry, instance, Phase::failed, event.now);
    return;
  }
  const bool succeeded = event.state == TaskState::finished && entry.app.completes;
  if (entry.app.global && (event.agent_gone || drained) && !succeeded) {
    drop_node(entry, instance.index);
  }
  const bool moves = restarts_elsewhere(entry.app, event);
  const bool elsewhere = event.never_began && instance.losses <= elsewhere_tries_max &&
                         instance.home.empty() && machines_.has_other(entry.app.name, event.now);
  if (asked && !(event.agent_gone && entry.app.global) && !entry.places.contains(instance.index) &&
      keeps_named_volumes(entry, instance)) {
    if (event.agent_gone) {  // it may not have heard, and write on
      instance.lost_task = event.task_id;
      lost_[event.task_id] = {entry.app.name, instance.index};
    }
    rest(entry, instance, event.now);
    return;
  }
  if (asked || moves || elsewhere || event.state == TaskState::lost) {
    // Ours to end, or not the app's fault: it starts again at once if it is still wanted.
    begin_anew(entry, instance, event, asked, moves);
    if (leaves_agent && instance.phase == Phase::waiting) {
      instance.until = returns_to_its_files(entry.app, instance) ? event.now : instance.until;
      if (keeps_room_without_volumes(instance)) {
        drop_nomination(entry, instance);
      }
    }
    return;
  }
  ended_by_itself(entry, instance, event, recovered, by_others, effects);
}

// The restart policy decides.
void Core::ended_by_itself(Entry& entry, Instance& instance, const Update& event, bool recovered,
                           bool by_others, Effects& effects) {
  if (recovered) {
    instance.failures = 0;
  }
  const bool success = event.state == TaskState::finished;
  if (entry.app.restart == RestartPolicy::never ||
      (success && entry.app.restart == RestartPolicy::on_failure)) {
    // One that exits beside the instance that it was to replace has not replaced it.
    const bool is_done = success && !(entry.app.keeps_result && is_next(instance.index));
    set_phase(entry, instance, is_done ? Phase::finished : Phase::failed, event.now);
    return;
  }
  instance.failures += by_others && entry.app.restarts_max > 0 ? 0 : 1;
  if (success) {
    // A service that ends well is started again without end, but never in a tight loop.
    instance.failures = std::min(instance.failures, entry.app.restarts_max);
  }
  after_failure(entry, instance, event.now, effects);
}

void Core::begin_anew(Entry& entry, Instance& instance, const Update& event, bool asked,
                      bool moves) {
  set_phase(entry, instance, Phase::waiting, event.now);
  // Also of one that was asked to end, if it has volumes: it may not have heard that.
  const bool writes_on = !instance.home.empty() && event.agent_gone;
  // One with volumes that nobody has seen run has written nothing: whatever comes back is ended.
  const bool may_return = event.state == TaskState::lost && !event.never_began && !asked &&
                          !moves && instance.home.empty() && entry.app.keeps != Keeps::volumes;
  if (writes_on || may_return) {
    instance.lost_task = event.task_id;
    lost_[event.task_id] = {entry.app.name, instance.index};
  }
  const bool waits_at_home = is_in_doubt(entry.app, instance) && entry.app.replaced_after == never;
  const Duration replaced_after = waits_at_home ? Duration() : entry.app.replaced_after;
  if (asked || moves) {
    return;
  }
  if (event.agent_gone && replaced_after > Duration()) {
    // It may come back with its agent until then.
    const bool waits_on = replaced_after == never;
    set_phase(entry, instance, Phase::restarting, event.now);
    instance.until = waits_on ? Instant::max() : event.now + replaced_after;
    watch(entry, instance);
  } else if (instance.losses > 1) {
    // Whatever takes our launches and loses them is not asked without end.
    set_phase(entry, instance, Phase::restarting, event.now);
    instance.until = event.now + pause_after(entry.app, instance.losses - 1);
    watch(entry, instance);
  }
}

Duration Core::patience_with(const App& app, const Instance& instance) {
  const bool downloads = !app.container.empty() || !app.fetch.empty();
  const std::uint32_t doublings = std::min(instance.losses, patience_doublings_max);
  return (downloads ? download_patience : begin_patience) * (std::int64_t{1} << doublings) +
         app.init_time;
}

// A launch without a sign of life is asked about; one that takes too long is ended, so that another
// machine can be tried. What the leader before launched may run unheard: it is left alone.
void Core::wait_for_begin(Entry& entry, Instance& instance, Instant now, Effects& effects) {
  // Machines that start much at once take their time.
  const auto load = static_cast<std::int64_t>(occupancy_.tasks_on(instance.agent_id).size());
  const Duration patience = patience_with(ran(entry, instance), instance) + Duration::seconds(load);
  const bool may_run = untold_.contains(instance.task_id) || !subscribed_;
  if (may_run || now - instance.since < patience) {
    instance.until = may_run ? now + ask_again_after : instance.since + patience;
    watch(entry, instance);
    if (!reconciler_.awaits(instance.task_id)) {  // such a question goes on by itself
      reconciler_.ask(all_tasks(), {instance.task_id}, now, effects);
    }
    return;
  }
  machines_.failed(instance.agent_id, entry.app.name, false, now);
  ++instance.losses;
  instance.is_late = true;
  instance.last = "it did not start on " + instance.agent_name + " within " + in_words(patience);
  effects.push_back(Note{entry.app.name, place_of(instance.index), "late",
                         instance.last + ": killing it and retrying", instance.task_id,
                         instance.agent_id});
  end(entry, instance, now, effects);
}

void Core::after_failure(Entry& entry, Instance& instance, Instant now, Effects& effects) {
  if (instance.failures > entry.app.restarts_max) {
    set_phase(entry, instance, Phase::failed, now);
    effects.push_back(Note{entry.app.name, place_of(instance.index), "gave_up",
                           "gave up after " + std::to_string(entry.app.restarts_max) + " restarts" +
                               (is_next(instance.index) ? ": the old version keeps serving" : ""),
                           "", ""});
    return;
  }
  set_phase(entry, instance, Phase::restarting, now);
  instance.until = now + restart_pause(entry.app, instance.failures);
  watch(entry, instance);
  instance.restarts += 1;
  effects.push_back(Note{entry.app.name, place_of(instance.index), "restarting",
                         restarts_in_words(entry.app, instance.failures), "", ""});
}

}  // namespace synod::services::core
