// Instances: their phases and timers, and the indices that know them.
#include <algorithm>

#include "orchestration/services/core/containers/restarts.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/core/eviction/at_most_once.h"
#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/core/failover/lost_nodes.h"
#include "orchestration/services/core/failover/primary.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/replacements/checks.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/homes.h"
#include "orchestration/services/core/suspensions/suspensions.h"
#include "orchestration/services/core/words.h"
#include "platform/base/check.h"

namespace synod::services::core {
namespace {

// What fails at its first steps fails within this time; then another one may be ended for it.
constexpr Duration proven_after = Duration::seconds(5);

// In looks at an offer (placement.cc).
constexpr std::int64_t settle_cost = 10;
constexpr std::int64_t kill_cost = 100;

// Its result is that of an older version, and the current one may run now.
bool has_outdated_result(const Core::Entry& entry, const Instance& instance) {
  return is_over(instance.phase) && instance.version != entry.app.version && !entry.waits() &&
         entry.app.keeps_result && !is_next(instance.index) &&
         !entry.instances.contains(instance.index + next_place) && !Core::canary_share(entry);
}

// A suspension does not run again what has a result.
bool must_rest(const Core::Entry& entry, const Instance& instance) {
  const bool has_result = instance.phase == Phase::finished ||
                          (instance.phase == Phase::failed &&
                           (entry.app.keeps_result || entry.app.restart == RestartPolicy::never));
  return instance.task_id.empty() && instance.phase != Phase::resting && !has_result;
}

// `next`: the phase that it is about to have.
bool keeps_its_room(const Core& core, const Core::Entry& entry, const Instance& instance,
                    Phase next) {
  return next == Phase::resting
             ? needs_its_room(entry, instance)
             : next == Phase::waiting && is_replaced_in_place(core, entry, instance);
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

Instant alarm_of_phase(const Core::Entry& entry, const Instance& instance, const Machines& machines,
                       Duration node_patience) {
  Instant alarm = Instant::max();
  if (instance.phase == Phase::restarting || instance.phase == Phase::launching ||
      instance.phase == Phase::leaving || instance.phase == Phase::stopping ||
      (instance.phase == Phase::resting && entry.removed)) {
    alarm = instance.until;
  } else if (instance.phase == Phase::waiting && entry.app.global) {
    const auto node = entry.nodes.find(instance.index);
    if (node != entry.nodes.end()) {
      alarm = std::max(instance.since, node->second.offered_at) + node_patience;
    }
  } else if (instance.phase == Phase::waiting && is_next(instance.index) &&
             demands_ports(entry.app)) {
    alarm = instance.since + port_patience;
  } else if (instance.phase == Phase::waiting &&
             may_be_delayed(entry.app, instance, instance.since)) {
    alarm = instance.since + restart_check_interval;
  } else if (instance.phase == Phase::waiting && instance.home.empty() &&
             !machines.avoided(entry.app.name, instance.since).empty() &&
             machines.has_other(entry.app.name, instance.since)) {
    alarm = instance.since + elsewhere_patience;
  } else if (instance.phase == Phase::running) {
    alarm = Core::proof_due(entry, instance).value_or(Instant::max());
    if (instance.failures > 0 && !entry.app.completes) {
      alarm = std::min(alarm, instance.since + recovers_after(entry.app, instance.failures));
    }
    if (instance.crashes.count > 0) {
      alarm = std::min(alarm, instance.since + instance.crashes.forgotten_after);
    }
  }
  return alarm;
}

}  // namespace

void Core::set_phase(Entry& entry, Instance& instance, Phase phase, Instant now) {
  phase = phase == Phase::waiting && is_suspended(entry, instance.index) ? Phase::resting : phase;
  const bool keeps_room = keeps_its_room(*this, entry, instance, phase);
  if (keeps_room && instance.phase == Phase::stopping) {
    instance.nomination = {instance.agent_id, instance.agent_name, {}};
    nominees_.insert({entry.app.name, instance.index});
  }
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
  if (phase != Phase::waiting && phase != Phase::storing && phase != Phase::launching &&
      !keeps_room) {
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
  instance.alarm = alarm_of_phase(entry, instance, machines_, node_patience);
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
  if (const volumes::Node* node = successor_of_home(*this, entry.app, instance)) {
    strays_.add(entry.app, instance.lost_task, instance.home);
    lost_.erase(std::exchange(instance.lost_task, ""));
    instance.home = instance.agent_id = node->id;
    mark(entry, instance.index);
    store(entry);
    offers_.want_again();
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
    drop_nomination(entry, instance);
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

}  // namespace synod::services::core
