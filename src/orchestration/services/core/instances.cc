// Instances: their phases, their tasks' ends, and the indices that know them by both.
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
#include "orchestration/services/core/suspensions/suspensions.h"
#include "orchestration/services/core/words.h"
#include "platform/base/check.h"

namespace synod::services::core {
namespace {

// What fails at its first steps fails within this time; then another one may be ended for it.
constexpr Duration proven_after = Duration::seconds(5);

// The agent says itself after a minute that an executor has not come. Images and files take as long
// as the network wants, and are there sooner on the next try.
constexpr Duration begin_patience = Duration::seconds(90);
constexpr Duration download_patience = Duration::seconds(600);
constexpr std::uint32_t patience_doublings_max = 6;
// A start that the machine failed is made elsewhere at once, so often; then it counts as any other.
constexpr std::uint32_t elsewhere_tries_max = 3;

// In looks at an offer (placement.cc).
constexpr std::int64_t settle_cost = 10;
constexpr std::int64_t kill_cost = 100;

// An instance that is stopped returns to its named volumes, also if their agent is away meanwhile.
bool keeps_named_volumes(const Core::Entry& entry, const Instance& instance) {
  return entry.app.keeps == Keeps::volumes && !entry.removed && !instance.home.empty() &&
         !is_next(instance.index);
}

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

// A drain or a reboot has ended it, which uses up no retry.
bool restarts_elsewhere(const App& app, const Update& event) {
  return is_service(app)
             ? event.drained || (event.agent_restarted && app.restart == RestartPolicy::never &&
                                 survives_reboot(app))
             : event.drained && event.state != TaskState::finished && survives_eviction(app);
}

// Its task has ended. `token` is in the ids of the tasks that this leader has launched.
void review_home(const App& app, const Update& event, const std::string& token,
                 Instance* instance) {
  if (!std::exchange(instance->home_is_new, false)) {
    return;
  }
  if (!app.volumes.empty()) {
    // What was reserved for it there would be forgotten: it stays, and what is not there is made.
    // If its agent is lost, surely_ended() decides.
    const bool is_own = event.task_id.find("." + token + "-") != std::string::npos;
    instance->home_is_new = event.agent_gone ? !instance->ends_for_good : is_own || event.unknown;
  } else if (!event.agent_gone) {
    instance->home.clear();  // it never ran there, and may try elsewhere
  }
}

// Its result is that of an older version, and the current one may run now.
bool has_outdated_result(const Core::Entry& entry, const Instance& instance) {
  return is_over(instance.phase) && instance.version != entry.app.version && !entry.waits() &&
         entry.app.keeps_result && !is_next(instance.index) &&
         !entry.instances.contains(instance.index + next_place) && !Core::canary_share(entry);
}

// A suspension does not run again what has a result.
bool must_rest(const Core::Entry& entry, const Instance& instance) {
  return instance.task_id.empty() && instance.phase != Phase::resting &&
         !(is_over(instance.phase) && entry.app.keeps_result);
}

// Whether anybody who asks for the app goes on to be served without it.
bool others_serve(const Core::Entry& entry, const Instance& instance) {
  return !entry.removed && !entry.places.empty() &&
         std::any_of(entry.instances.begin(), entry.instances.end(), [&](const auto& one) {
           const Instance& other = one.second;
           return &other != &instance && entry.places.contains(place_of(other.index)) &&
                  Core::is_good(entry, other);
         });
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

// A task that was asked to end has been in its phase only since then.
Duration lifetime_of(const Instance& instance, const Update& end, bool asked) {
  const bool is_timed = asked && instance.started_ms != 0 && end.at_ms > instance.started_ms;
  return is_timed ? Duration::millis(end.at_ms - instance.started_ms) : end.now - instance.since;
}

}  // namespace

void Core::set_phase(Entry& entry, Instance& instance, Phase phase, Instant now) {
  phase = phase == Phase::waiting && is_suspended(entry, instance.index) ? Phase::resting : phase;
  instance.phase = phase;
  const bool goes_on = phase == Phase::launching || phase == Phase::running ||
                       phase == Phase::leaving || phase == Phase::stopping;
  if (!goes_on) {
    mark(entry, instance.index);  // records do not tell these apart
  }
  if (phase != Phase::running) {
    instance.healthy.reset();
    instance.probe.clear();
  }
  if (phase != Phase::waiting && phase != Phase::storing && phase != Phase::launching) {
    drop_nomination(entry, instance);
  }
  const App& runs = ran(entry, instance);
  instance.proven = phase == Phase::running && has_checks(runs) && passes(runs, instance) &&
                    entry.app.min_healthy == Duration();
  instance.since = instance.passes_since = now;
  instance.until = now + ask_again_after;
  if (phase == Phase::waiting) {
    if (entry.waiting.empty()) {
      entry.tried = Tried();
    }
    entry.waiting.insert(instance.index);
    instance.queued = queue_.enqueue(entry.app.name, entry.app.priority);
    offers_.want_again();
  } else if (entry.waiting.erase(instance.index) != 0 && entry.waiting.empty()) {
    queue_.remove(entry.app.name);
  }
  watch(entry, instance);
  unsettled_.insert({entry.app.name, instance.index});
}

// Its timer stands where the phase wants it.
void Core::watch(Entry& entry, Instance& instance) {
  if (instance.alarm != Instant::max()) {
    alarms_.erase({instance.alarm, entry.app.name, instance.index});
  }
  instance.alarm = Instant::max();
  if (instance.phase == Phase::restarting || instance.phase == Phase::launching ||
      instance.phase == Phase::leaving || instance.phase == Phase::stopping ||
      (instance.phase == Phase::resting && entry.removed)) {
    instance.alarm = instance.until;
  } else if (instance.phase == Phase::waiting && entry.app.global) {
    const auto node = entry.nodes.find(instance.index);
    if (node != entry.nodes.end()) {
      instance.alarm = std::max(instance.since, node->second.offered_at) + node_patience;
    }
  } else if (instance.phase == Phase::waiting && is_next(instance.index) &&
             demands_ports(entry.app)) {
    instance.alarm = instance.since + port_patience;
  } else if (instance.phase == Phase::waiting &&
             may_be_delayed(entry.app, instance, instance.since)) {
    instance.alarm = instance.since + restart_check_interval;
  } else if (instance.phase == Phase::waiting && instance.home.empty() &&
             !machines_.avoided(entry.app.name, instance.since).empty() &&
             machines_.has_other(entry.app.name, instance.since)) {
    instance.alarm = instance.since + elsewhere_patience;
  } else if (instance.phase == Phase::running) {
    instance.alarm = proof_due(entry, instance).value_or(Instant::max());
    if (instance.failures > 0 && !entry.app.completes) {
      instance.alarm =
          std::min(instance.alarm, instance.since + recovers_after(entry.app, instance.failures));
    }
    if (instance.crashes.count > 0) {
      instance.alarm = std::min(instance.alarm, instance.since + instance.crashes.forgotten_after);
    }
  }
  instance.alarm = std::min(instance.alarm, plan_question(entry, instance));
  if (instance.alarm != Instant::max()) {
    alarms_.insert({instance.alarm, entry.app.name, instance.index});
  }
}

std::optional<Instant> Core::proof_due(const Entry& entry, const Instance& instance) {
  if (instance.proven || !is_good(entry, instance)) {
    return std::nullopt;
  }
  if (entry.app.min_healthy > Duration() || has_checks(ran(entry, instance))) {
    return instance.passes_since + entry.app.min_healthy;
  }
  return entry.former ? std::optional(instance.passes_since + proven_after) : std::nullopt;
}

// The timer of a running instance.
void Core::ran_until(Entry& entry, Instance& instance, Instant now) {
  if (const auto due = proof_due(entry, instance); due && *due <= now) {
    instance.proven = true;
  }
  if (instance.failures > 0 && !entry.app.completes &&
      now - instance.since >= recovers_after(entry.app, instance.failures)) {
    instance.failures = 0;
    machines_.recovered(instance.agent_id, entry.app.name);
    mark(entry, instance.index);
  }
  if (instance.crashes.count > 0 && now - instance.since >= instance.crashes.forgotten_after) {
    instance.crashes = {};
    mark(entry, instance.index);
    entry.tracking.is_dirty = true;
  }
  unsettled_.insert({entry.app.name, instance.index});
  watch(entry, instance);
}

// Precondition: task_id and agent_id are set.
void Core::take_task(Entry& entry, Instance& instance) {
  if (entry.app.name.starts_with(run_prefix) && entry.tasks_on.empty()) {
    count_wanted(entry.app, true);
  }
  tasks_[instance.task_id] = {entry.app.name, instance.index};
  ++entry.tasks_on[instance.agent_id];
  if (entry.app.keeps != Keeps::volumes && !instance.lost_task.empty()) {
    instance.home.clear();  // its task is back
  }
  lost_.erase(instance.lost_task);
  instance.lost_task.clear();
  occupancy_.add(instance.task_id, instance.agent_id, instance.host, instance.ports,
                 host_ports_of(ran(entry, instance)));
}

// Where it was stays known, for people and for one that comes back.
void Core::drop_task(Entry& entry, Instance& instance) {
  if (occupancy_.remove(instance.task_id, instance.agent_id, instance.host)) {
    offers_.want_again();  // another one may wait for its ports
  }
  tasks_.erase(instance.task_id);
  untold_.erase(instance.task_id);
  reconciler_.answered(instance.task_id);
  const auto here = entry.tasks_on.find(instance.agent_id);
  if (--here->second == 0) {
    entry.tasks_on.erase(here);
  }
  if (entry.app.name.starts_with(run_prefix) && entry.tasks_on.empty()) {
    count_wanted(entry.app, false);
  }
  instance.task_id.clear();
  instance.ready = false;
  instance.check_results = {};
  instance.address.clear();
  instance.has_left = false;
  instance.must_move = instance.is_forced_out = false;
  instance.eviction = Eviction::none;
}

std::pair<Core::Entry*, Instance*> Core::find_task(const std::string& task_id) {
  const auto it = tasks_.find(task_id);
  if (it == tasks_.end()) {
    return {nullptr, nullptr};
  }
  Entry& entry = apps_.at(it->second.first);
  return {&entry, &entry.instances.at(it->second.second)};
}

// Brings what was touched to what is wanted: stops, replaces, forgets. What is too much for one
// step is left for the next.
void Core::settle(Instant now, Effects& effects) {
  while (!unsettled_.empty() && work_left_ > 0) {
    const std::string name = unsettled_.begin()->first;
    const auto app = apps_.find(name);
    if (app == apps_.end()) {
      unsettled_.erase(unsettled_.begin());
    } else if (settle(app->second, now, effects)) {
      finish_removal(name, now, effects);
    }
  }
  // Whoever is told of the others is told of what has changed of them.
  for (auto it = unsettled_.begin(); it != unsettled_.end();
       it = unsettled_.upper_bound({it->first, UINT32_MAX})) {
    if (const auto app = apps_.find(it->first); app != apps_.end()) {
      app->second.revision = ++revisions_;
    }
  }
}

// False: there is more to look at.
bool Core::settle(Entry& entry, Instant now, Effects& effects) {
  const std::string name = entry.app.name;
  if (std::exchange(entry.is_unseen, false)) {
    wait_anew(entry);
  }
  if (entry.discovers_until && *entry.discovers_until <= now) {
    entry.discovers_until = subscribed_ ? std::nullopt : std::optional(Instant::max());
  }
  check_dependencies(entry);
  while (!unsettled_.empty() && unsettled_.begin()->first == name) {
    if (work_left_ <= 0) {
      return false;
    }
    const std::uint32_t index = unsettled_.begin()->second;
    if (entry.looked_at) {
      look_at_next(entry, now, effects);
      continue;
    }
    unsettled_.erase(unsettled_.begin());
    if (const auto instance = entry.instances.find(index); instance != entry.instances.end()) {
      settle(entry, instance->second, now, effects);
    }
  }
  const bool is_moving = entry.move && carry_move(entry, now, effects);
  // While it is in the line nobody knows yet what it waits for in vain.
  if (entry.former && !is_moving && active_suspension(entry) == nullptr && !entry.in_line &&
      !rolls_out_later(entry, now)) {
    work_left_ -= static_cast<std::int64_t>(entry.instances.size());
    roll_out(entry, now, effects);
  }
  look_at_progress(name, effects);
  update_status(entry, now, effects);
  notify_dependants(name);
  entry.revision = ++revisions_;
  return true;
}

// The next of its places and instances, whichever comes first. A place without one gets one.
void Core::look_at_next(Entry& entry, Instant now, Effects& effects) {
  const auto place = entry.places.upper_bound(*entry.looked_at);
  const auto instance = entry.instances.upper_bound(*entry.looked_at);
  if (place == entry.places.end() && instance == entry.instances.end()) {
    entry.looked_at.reset();
    return;
  }
  const bool is_place = place != entry.places.end() &&
                        (instance == entry.instances.end() || *place <= instance->first);
  const std::uint32_t index = is_place ? *place : instance->first;
  entry.looked_at = index;
  if (is_place) {
    const auto [it, added] = entry.instances.try_emplace(index);
    it->second.index = index;
    if (added || it->second.phase == Phase::resting) {
      releasing_.erase({entry.app.name, index});
      set_phase(entry, it->second, Phase::waiting, now);
    }
  }
  settle(entry, entry.instances.at(index), now, effects);
}

void Core::settle(Entry& entry, Instance& instance, Instant now, Effects& effects) {
  // The next of a place is of use while a change is rolled out; what it is to replace is ended by
  // roll_out().
  work_left_ -= settle_cost;
  if ((entry.app.min_healthy > Duration() && proof_due(entry, instance)) ||
      plan_question(entry, instance) < instance.alarm) {
    watch(entry, instance);  // the setting may be newer than the instance
  }
  const bool suspended = is_suspended(entry, instance.index);
  const bool surplus = !entry.places.contains(place_of(instance.index)) ||
                       (is_next(instance.index) && (!entry.former || entry.waits() || suspended));
  const bool outdated =
      instance.version != entry.app.version && (is_next(instance.index) || !entry.former);
  const bool alive = instance.phase == Phase::launching || instance.phase == Phase::running;
  if (alive && entry.removed && planted_ == PlantedTaskBug::removed_app_runs_on) {
    drop_task(entry, instance);
    erase(entry, instance.index);
  } else if (alive && (instance.next_generation != 0 || has_left_directories(entry, instance))) {
    end(entry, instance, now, effects);
  } else if (alive && is_evicted(instance) && instance.eviction != Eviction::storing &&
             !untold_.contains(instance.task_id)) {
    stop(entry, instance, now, effects);
  } else if (alive && (surplus || outdated || suspended)) {
    if (suspended || !stands_in(entry, instance)) {
      stop(entry, instance, now, effects);
    }
  } else if (surplus && instance.task_id.empty()) {
    if (has_volumes(entry, instance) || keeps_named_volumes(entry, instance) ||
        (!entry.removed && returns_to_its_files(entry.app, instance))) {
      rest(entry, instance, now);
    } else if (!holds_place(entry, instance)) {
      erase(entry, instance.index);
    }
  } else if (has_outdated_result(entry, instance) || (suspended && must_rest(entry, instance))) {
    instance.failures = instance.losses = 0;
    set_phase(entry, instance, Phase::waiting, now);
  } else if (is_next(instance.index) && outdated && instance.task_id.empty()) {
    // How another version has fared says nothing of this one.
    instance.failures = 0;
  } else if (!is_next(instance.index) && entry.instances.contains(instance.index + next_place)) {
    unsettled_.insert({entry.app.name, instance.index + next_place});  // it may stand in
  }
}

// Whoever heard of it may send requests until it hears that it is not to be asked any more: first
// it is taken off the lists, on which the others stand by now.
void Core::stop(Entry& entry, Instance& instance, Instant now, Effects& effects) {
  // Callers of the last instance have nowhere else to go, but an app may ask to finish their
  // requests.
  const bool drains = others_serve(entry, instance) || entry.app.labels.contains("discovery.drain");
  if (entry.app.lingers <= Duration() || !is_good(entry, instance) || !drains) {
    end(entry, instance, now, effects);
    return;
  }
  instance.has_left = true;
  set_phase(entry, instance, Phase::leaving, now);
  instance.until = now + entry.app.lingers;
  watch(entry, instance);
  effects.push_back(Note{entry.app.name, place_of(instance.index), "leaving",
                         "gets no new requests, and stops in " + in_words(entry.app.lingers),
                         instance.task_id, instance.agent_id});
}

void Core::end(Entry& entry, Instance& instance, Instant now, Effects& effects) {
  work_left_ -= kill_cost;
  set_phase(entry, instance, Phase::stopping, now);
  effects.push_back(Kill{instance.task_id, instance.agent_id, entry.kill_grace()});
}

void Core::erase(Entry& entry, std::uint32_t index) {
  const auto it = entry.instances.find(index);
  mark(entry, index);
  drop_nomination(entry, it->second);
  strays_.add(entry.app, it->second.lost_task, it->second.home);
  lost_.erase(it->second.lost_task);
  if (it->second.alarm != Instant::max()) {
    alarms_.erase({it->second.alarm, entry.app.name, index});
  }
  if (entry.waiting.erase(index) != 0 && entry.waiting.empty()) {
    queue_.remove(entry.app.name);
  }
  releasing_.erase({entry.app.name, index});
  wiping_.erase({entry.app.name, index});
  entry.instances.erase(it);
}

void Core::finish_removal(const std::string& name, Instant now, Effects& effects) {
  const auto it = apps_.find(name);
  if (it == apps_.end() || !it->second.removed || !it->second.instances.empty()) {
    return;
  }
  there(name, effects);
  // Whoever waits for the next record waits for this now.
  const std::uint64_t next = it->second.next_record;
  effects.push_back(Erase{next != 0 ? next : ++serial_, name});
  unwritten_.erase(name);
  forget_status(it->second, now);
  service_ports_.release(it->second.app);
  port_claimers_.erase(it->first);
  apps_.erase(it);
}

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
    if (!LostNodes(*this, effects).hear(event)) {
      surely_ended(event);
    }
    return;
  }
  if (instance != nullptr && event.state == TaskState::running) {
    instance->may_have_volumes = event.may_have_volumes;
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
  std::string probe = event.probe;
  if (probe.empty() && event.answered && !app.readiness.empty() && !instance.ready) {
    probe = "the readiness check returned " + std::to_string(*event.answered);
  }
  // An update that says nothing of checks leaves the last result as it is.
  if (probe != instance.probe && (!probe.empty() || is_passing || event.healthy == true)) {
    instance.probe = std::move(probe);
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
  // Each attempt to complete counts, however long it took.
  const bool recovered = instance.phase == Phase::running && !counts_attempts(entry.app) &&
                         lived >= recovers_after(entry.app, instance.failures);
  // Whoever ends a machine ends what runs there: that is no failure of the app. Its own checks end
  // it in the same way, and that is one.
  const bool by_others = event.state == TaskState::killed && instance.healthy != false;
  instance.losses += instance.phase == Phase::launching && !asked ? 1 : 0;
  const bool has_reason = instance.is_late || !instance.preempted_by.empty();
  instance.last = has_reason ? instance.last : end_in_words(event, instance);
  effects.push_back(Note{entry.app.name, place_of(instance.index), asked ? "killed" : "ended",
                         "after " + lived_in_words(lived) + ": " + instance.last, instance.task_id,
                         instance.agent_id});
  if (!asked && !recovered) {
    blame(entry, instance, event);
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
  LostNodes(*this, effects).begin_doubt(entry, instance, event);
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
    if (leaves_agent && instance.phase == Phase::waiting &&
        returns_to_its_files(entry.app, instance)) {
      instance.until = event.now;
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

// Who failed early is tried on another machine next. What the master refuses, or what never reached
// its agent, tells nothing about either.
void Core::blame(const Entry& entry, const Instance& instance, const Update& event) {
  const bool is_failure = event.state != TaskState::finished && event.state != TaskState::killed;
  if (is_failure && !event.agent_gone && !event.drained && !event.unknown &&
      event.source != "master") {
    machines_.failed(instance.agent_id, entry.app.name, !event.never_began, event.now);
  }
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
