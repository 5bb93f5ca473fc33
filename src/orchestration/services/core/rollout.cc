// From one version of an app to the next, while it serves.
//
// The next instance of a place starts beside the one that serves. Once it has run for a while the
// old one is ended, and it takes the place. How many may run more, and how many may serve less, the
// app says; where nothing more may run, places are changed in turn.
#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "orchestration/services/core/containers/restarts.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/core/eviction/drain.h"
#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/core/failover/primary.h"
#include "orchestration/services/core/health.h"
#include "orchestration/services/core/images/digests.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/replacements/checks.h"
#include "orchestration/services/core/storage/image_volumes.h"

namespace synod::services::core {
namespace {

std::uint32_t part_of(std::uint32_t instances, std::uint32_t milli, bool up) {
  const std::uint64_t parts = std::uint64_t{instances} * milli + (up ? 999 : 0);
  return static_cast<std::uint32_t>(parts / 1000);
}

// It waits, and offers that came since did not suit it.
bool in_vain(const Core::Entry& entry, const Instance& next) {
  return next.phase == Phase::waiting && entry.tried.unused != 0 && !next.nomination;
}

// It waits, and would have a port that it demands if the old one ended. Other agents had time to
// offer it.
bool waits_for_port(const Core::Entry& entry, const Instance& next, const Instance& old,
                    Instant now) {
  return in_vain(entry, next) && now - next.since >= port_patience &&
         std::any_of(entry.app.ports.begin(), entry.app.ports.end(), [&](const Port& port) {
           const std::uint32_t demanded = demanded_port(entry.app, port);
           return demanded != 0 && std::ranges::contains(old.ports, demanded);
         });
}

// One of the new version counts once it has proven itself.
bool serves(const Core::Entry& entry, const Instance& instance) {
  if (instance.eviction != Eviction::none) {
    return false;
  }
  if (instance.phase == Phase::finished && entry.app.keeps_result) {
    return instance.version == entry.app.version;  // or it would hold up the other places for good
  }
  return instance.version == entry.app.version ? instance.phase == Phase::running && instance.proven
                                               : Core::is_good(entry, instance);
}

// The successor of a Compose service's container gets its anonymous volumes, and in a restart its
// own files. Two containers must not use them at once, whatever the update strategy says.
bool hands_over_files(const Core::Entry& entry) {
  const bool has_layer = !entry.app.layer.empty() && !Core::is_relocating(entry);
  return entry.app.labels.contains("compose.project") &&
         std::ranges::any_of(entry.instances, [&](const auto& one) {
           const Instance& old = one.second;
           return !old.task_id.empty() && old.version != entry.app.version &&
                  (old.may_have_volumes ||
                   (has_layer && Core::ran(entry, old).layer == entry.app.layer));
         });
}

// Returns the version that the relocated instances will have.
std::uint64_t begin_relocation(App* app) {
  ++app->relocations;
  return ++app->version;
}

struct Serving {
  std::uint32_t instances = 0;
  std::uint32_t twice = 0;  // places in which two serve: the next change would end one of them
};

Serving count_serving(const Core::Entry& entry) {
  Serving serving;
  for (const auto& [index, instance] : entry.instances) {
    if (serves(entry, instance)) {
      const auto own = entry.instances.find(place_of(index));
      ++serving.instances;
      serving.twice +=
          is_next(index) && own != entry.instances.end() && serves(entry, own->second) ? 1 : 0;
    }
  }
  return serving;
}

struct Pace {
  std::uint32_t one_less = 0;  // than are wanted
  bool in_turn = false;
  std::uint32_t serving_min = 0;
  std::uint32_t most = 0;
};

Pace pace_of(const Core::Entry& entry) {
  const std::uint32_t wanted = reachable_places(entry);
  const std::uint32_t one_less = wanted == 0 ? 0 : wanted - 1;
  const bool in_turn = replaces_in_turn(entry.app) || entry.former->keeps != Keeps::nothing ||
                       entry.former->stable_identity || hands_over_files(entry);
  std::uint32_t serving_min = part_of(wanted, entry.app.serving_min_milli, true);
  serving_min = entry.app.completes ? 0 : in_turn ? std::min(serving_min, one_less) : serving_min;
  std::uint32_t most = wanted + part_of(wanted, entry.app.surplus_max_milli, false);
  if (most == serving_min || (most == wanted && entry.app.min_available >= wanted)) {
    ++most;  // else nothing could ever change
  }
  // Those that were scaled away have only their files left, and so take none of the surge.
  most += static_cast<std::uint32_t>(std::ranges::count_if(entry.instances, [&](const auto& one) {
    return one.second.phase == Phase::resting && !entry.places.contains(place_of(one.first));
  }));
  return {one_less, in_turn, serving_min, most};
}

// The eviction rule, the check of replacements and the new version's crashes, for one look at a
// rollout. An app without a minAvailable is not counted.
class Allowance {
 public:
  // `unchecked`: gets the tasks to ask about; null: nobody would answer.
  Allowance(const Core& core, const Core::Entry& entry, Core::Unchecked* unchecked, Instant now)
      : entry_(entry),
        unchecked_(unchecked),
        now_(now),
        purpose_(Core::is_relocating(entry) ? Purpose::required : Purpose::own_update),
        has_crashed_(crashed_when_ready(entry) != nullptr) {
    if (entry.app.min_available != 0) {
      left_.emplace(core, entry, nominated_victims(core));
    }
  }

  // False: it must keep running.
  bool take(const Instance& old, bool is_replaced) {
    if (has_crashed_ && !old.must_move && serves(entry_, old)) {
      return false;
    }
    const bool may_stop = (!left_ || old.is_forced_out || left_->allows(old, purpose_)) &&
                          (is_replaced || may_stop_first(old));
    if (left_ && may_stop) {
      left_->take(old.task_id);
    }
    return may_stop;
  }

 private:
  // A drain stops it in any case.
  bool may_stop_first(const Instance& old) {
    if (unchecked_ == nullptr || old.must_move || !serves(entry_, old)) {
      return true;
    }
    const std::optional<bool> answer = can_be_replaced(entry_, old, now_);
    if (!answer) {
      (*unchecked_)[entry_.app.name].insert(old.task_id);
    }
    return answer.value_or(false);
  }

  const Core::Entry& entry_;
  Core::Unchecked* unchecked_;
  Instant now_;
  Purpose purpose_;
  bool has_crashed_;
  std::optional<Availability> left_;
};

void copy_bookkeeping(const App& from, App* to) {
  to->version = from.version;
  to->relocations = from.relocations;
  to->changed_ms = from.changed_ms;
  to->configured_ms = from.configured_ms;
  to->scaled_ms = from.scaled_ms;
  to->changed_by = from.changed_by;
  to->keeps_all_output = from.keeps_all_output;
  to->apply_set = from.apply_set;
}

void inherit_bookkeeping(const App& before, bool is_new, App* app) {
  copy_bookkeeping(before, app);
  if (!is_new && app->applied_fields.empty()) {
    app->applied_fields = before.applied_fields;  // it was replaced, but not by a file
  }
}

void raise_version(App* app) {
  ++app->version;
  if (app->canary_override && app->canary_override->version != app->version) {
    end_canary_override(app);
  }
}

}  // namespace

bool runs_the_same(App a, const App& b) {
  if (reserved_role(a) != reserved_role(b) || uses_unreserved(a) != uses_unreserved(b)) {
    return false;
  }
  copy_bookkeeping(b, &a);
  if (a.image.digest.empty() || b.image.digest.empty()) {
    a.image.digest = b.image.digest;
  }
  a.applied_fields = b.applied_fields;
  a.canary_override = b.canary_override;
  a.keeps = b.keeps;  // it also depends on the number of instances, and on the catalog
  a.instances = b.instances;
  a.dependencies = b.dependencies;
  a.conditions = b.conditions;
  a.keeps_result = b.keeps_result;
  a.completes = b.completes;
  a.stops_first = b.stops_first;
  a.rebalances = b.rebalances;
  a.priority = b.priority;
  a.min_available = b.min_available;
  a.autoscale = b.autoscale;
  a.allow_from = b.allow_from;
  a.role = b.role;
  a.accepted_roles = b.accepted_roles;
  a.serving_min_milli = b.serving_min_milli;
  a.surplus_max_milli = b.surplus_max_milli;
  a.canary = b.canary;
  a.canary_time = b.canary_time;
  a.canary_holds = b.canary_holds;
  a.canary_failed_percent = b.canary_failed_percent;
  a.canary_calls = b.canary_calls;
  a.canary_latency_milli = b.canary_latency_milli;
  a.progress_deadline = b.progress_deadline;
  a.min_healthy = b.min_healthy;
  a.auto_revert = b.auto_revert;
  a.backoff_first = b.backoff_first;
  a.backoff_max = b.backoff_max;
  a.backoff_factor_milli = b.backoff_factor_milli;
  a.restarts_max = b.restarts_max;
  a.kill_grace = b.kill_grace;
  a.oldest_end_first = b.oldest_end_first;
  a.replaced_after = b.replaced_after;
  a.forgotten_after = b.forgotten_after;
  a.stops_after_written = b.stops_after_written;
  a.replaces_lost_after = b.replaces_lost_after;
  a.replaces_silent_after = b.replaces_silent_after;
  return a == b;
}

const App& Core::definition(const Entry& entry, std::uint32_t index) {
  const bool serves_on =
      entry.former && !is_next(index) &&
      (entry.waits() || canary_share(entry) || entry.instances.contains(index + next_place));
  return serves_on ? *entry.former : entry.app;
}

const App& Core::ran(const Entry& entry, const Instance& instance) {
  if (!entry.former || instance.version == entry.app.version) {
    return entry.app;
  }
  if (const auto it = entry.overtaken.find(instance.version); it != entry.overtaken.end()) {
    return it->second;
  }
  const bool older = instance.version == entry.former->version || !instance.task_id.empty();
  return older ? *entry.former : entry.app;
}

bool Core::passes(const App& app, const Instance& instance) {
  return (app.health_checks.empty() || instance.healthy == true) &&
         (app.readiness.empty() || instance.ready);
}

bool Core::is_good(const Entry& entry, const Instance& instance) {
  return instance.phase == Phase::running && passes(ran(entry, instance), instance);
}

void Core::change(Entry& entry, const App& app, const Deploy& event) const {
  const App before = std::exchange(entry.app, app);
  const bool is_new = before.version == 0 || entry.removed;
  if (app.global) {
    entry.app.instances = static_cast<std::uint32_t>(entry.nodes.size());
  }
  inherit_bookkeeping(before, is_new, &entry.app);
  inherit_digest(before, &entry);
  entry.app.keeps = keeps_of(*this, entry.app);
  if (!is_new && entry.app == before) {
    return;
  }
  entry.app.changed_ms = event.at_ms;
  entry.app.changed_by = event.by;
  if (is_new || entry.app.instances != before.instances) {
    entry.app.scaled_ms = event.at_ms;
  }
  if (!is_new && runs_the_same(app, before)) {
    return;
  }
  entry.app.configured_ms = event.at_ms;
  entry.app.keeps_all_output = app.keeps_all_output;
  raise_version(&entry.app);
  entry.canary_step = event.is_rollback || !event.undoes.empty() ? without_canary : 0;
  entry.canary_passed = entry.canary_is_overdue = entry.goes_back = false;
  entry.canary_since.reset();
  entry.trial = {};
  if (is_new) {
    entry.former.reset();
    entry.overtaken.clear();
  } else if (!entry.former) {
    entry.former = before;
  } else {
    go_back(entry, before);
  }
}

// A change to the same, in which what runs elsewhere is of the new version already.
void Core::take(const Leave& event, Effects& effects) {
  for (auto& [name, entry] : apps_) {
    const bool evicts = event.mode == Leave::Mode::evict;
    for (const std::uint32_t index :
         evicts ? evictable_on(*this, entry, event.agent_id) : std::vector<std::uint32_t>()) {
      entry.instances.at(index).must_move = true;
      evict(entry, entry.instances.at(index), event.now, effects);
    }
    if (!leaves(entry, event.agent_id) ||
        (evicts && (entry.app.min_available == 0 || !has_unmoved(entry, event.agent_id)))) {
      continue;
    }
    const App before = entry.app;
    const bool overtakes = entry.former.has_value();
    if (!overtakes) {
      entry.former = before;
      entry.canary_step = without_canary;
    }
    begin_relocation(&entry.app);
    for (auto& [index, instance] : entry.instances) {
      const bool stays = instance.task_id.empty() || instance.agent_id != event.agent_id;
      if (!stays) {
        instance.must_move = true;
        instance.is_forced_out |= event.mode == Leave::Mode::force;
        mark(entry, index);
      }
      if (instance.version == before.version && stays) {
        instance.version = entry.app.version;
        instance.proven = is_good(entry, instance);
        mark(entry, index);
      }
    }
    if (overtakes) {
      overtake(entry, before);
    }
    answer_with(store(entry), event.request);
    effects.push_back(Note{name, 0, "wanted", "moving off a node that is being drained", "", ""});
    wait_anew(entry);
  }
  if (!unanswered_writes_.contains(event.request)) {
    effects.push_back(Reply{event.request, ""});  // nothing of ours is there
  }
}

// Precondition: the eviction rule allows it.
void Core::evict(Entry& entry, Instance& instance, Instant now, Effects& effects) {
  if (entry.app.min_available == 0) {
    return stop(entry, instance, now, effects);
  }
  instance.eviction = Eviction::storing;
  mark(entry, instance.index);
  writes_[store(entry)].evicted.push_back(instance.task_id);
  unsettled_.insert({entry.app.name, instance.index});
}

bool is_movable(const App& app) {
  const bool allows_one_more = part_of(app.instances, app.surplus_max_milli, false) > 0 ||
                               part_of(app.instances, app.serving_min_milli, true) == app.instances;
  return app.instances > 1 && app.rebalances && allows_one_more && is_service(app) &&
         !replaces_in_turn(app) && app.layer.empty() && !app.colocated &&
         !std::ranges::contains(app.claims, volumes::Kind::named, &volumes::Claim::kind) &&
         !app.name.starts_with(run_prefix) && ensemble_of(app).empty();
}

bool can_move_now(const Core::Entry& entry) {
  return is_movable(entry.app) && !entry.removed && !entry.former && !entry.waits() &&
         entry.deployment.empty() && !is_deploying(entry.status) &&
         entry.instances.size() == entry.app.instances &&
         std::ranges::all_of(entry.instances, [&](const auto& one) {
           return Core::is_good(entry, one.second) && !is_evicted(one.second) &&
                  one.second.version == entry.app.version && !is_recovering(one.second) &&
                  !(one.second.may_have_volumes && entry.app.labels.contains("compose.project"));
         });
}

bool Core::is_relocating(const Entry& entry) {
  return entry.former && entry.former->configured_ms == entry.app.configured_ms;
}

// As for a drain, all instances but one are of the new version already.
void Core::on(const MoveInstance& event, Effects& effects) {
  const auto app = apps_.find(event.app);
  if (app == apps_.end() || !can_move_now(app->second) ||
      !app->second.instances.contains(event.index)) {
    return;
  }
  Entry& entry = app->second;
  entry.former = entry.app;
  entry.canary_step = without_canary;
  entry.move = Move{event.index, event.agent_id, event.agent_name, begin_relocation(&entry.app)};
  for (auto& [index, instance] : entry.instances) {
    if (index != event.index) {
      instance.version = entry.app.version;
      instance.proven = true;
      mark(entry, index);
    }
  }
  store(entry);
  effects.push_back(Note{event.app, event.index, "wanted",
                         "moving to " + event.agent_name + " to spread the app", "", ""});
  unsettled_.insert({event.app, 0});
}

// Unlike an update, a move never lowers the number of ready instances, and is given up if it does
// not work. False: it is over, and roll_out() does the rest.
bool Core::carry_move(Entry& entry, Instant now, Effects& effects) {
  constexpr Duration offer_patience = Duration::seconds(30);
  const Move move = *entry.move;
  const auto next = entry.instances.find(move.place + next_place);
  const bool has_next = next != entry.instances.end();
  const auto end_move = [&] {
    entry.move.reset();
    store(entry);
    return false;
  };
  if (!entry.former || move.version != entry.app.version || !entry.places.contains(move.place)) {
    return end_move();
  }
  Instance& old = entry.instances.at(move.place);
  if (old.task_id.empty()) {
    if (has_next && next->second.task_id.empty()) {
      erase(entry, next->first);  // it starts again wherever it fits
    } else if (has_next && !next->second.preempted_by.empty()) {
      take_place(entry, move.place);  // or both would start again, and one be stopped
    }
    return end_move();
  }
  if (old.phase != Phase::running || old.eviction != Eviction::none) {
    return true;  // it is stopping, or no master has reported it yet
  }
  if (!has_next) {
    begin_next(entry, move.place, now);
    return true;
  }
  const Instance& successor = next->second;
  if (serves(entry, successor) && count_serving(entry).instances > entry.places.size() &&
      Availability(*this, entry, nominated_victims(*this)).allows(old, Purpose::surge)) {
    evict(entry, old, now, effects);
    return true;
  }
  const Instant deadline =
      successor.since +
      (successor.phase == Phase::waiting ? offer_patience : progress_deadline_of(entry.app));
  if (successor.last.empty() && now < deadline) {
    due_.insert({deadline, entry.app.name});
    return true;
  }
  old.version = entry.app.version;
  old.proven = is_good(entry, old);
  mark(entry, move.place);
  effects.push_back(
      Note{entry.app.name, move.place, "wanted",
           "stays on " + old.agent_name + ": its replacement on " + move.agent_name +
               (successor.last.empty() ? " was not ready in time" : " ended: " + successor.last),
           "", ""});
  return end_move();
}

// Looks at all instances, and that often takes long where there are thousands: then it is not done
// at each event of theirs.
bool Core::rolls_out_later(Entry& entry, Instant now) {
  constexpr std::size_t few = 1000;
  constexpr Duration pause_for_each = Duration::micros(10);
  const auto count = static_cast<std::int64_t>(entry.instances.size());
  const Instant next = entry.rolled_out_at + pause_for_each * count;
  if (entry.instances.size() > few && now < next) {
    due_.insert({next, entry.app.name});
    return true;
  }
  entry.rolled_out_at = now;
  return false;
}

void Core::begin_next(Entry& entry, std::uint32_t place, Instant now) {
  Instance& next = entry.instances[place + next_place];
  next.index = place + next_place;
  set_phase(entry, next, Phase::waiting, now);
}

// The place has what is wanted already.
void Core::drop_next(Entry& entry, Instance& next, Instant now, Effects& effects) {
  if (next.task_id.empty()) {
    erase(entry, next.index);
    unsettled_.insert({entry.app.name, 0});  // another place may have waited for the room
  } else if (next.phase == Phase::launching || next.phase == Phase::running) {
    stop(entry, next, now, effects);
  }
}

// Precondition: the place's own instance has no task, its next one has.
void Core::take_place(Entry& entry, std::uint32_t place) {
  erase(entry, place);
  put_in(entry, take_out(entry, place + next_place), place);
}

// Precondition: it has a task, and is put in again at once.
Core::Unplaced Core::take_out(Entry& entry, std::uint32_t index) {
  drop_nomination(entry, entry.instances.at(index));
  Unplaced unplaced = entry.instances.extract(index);
  const Instant alarm = std::exchange(unplaced.mapped().alarm, Instant::max());
  alarms_.erase({alarm, entry.app.name, index});
  mark(entry, index);
  return unplaced;
}

void Core::put_in(Entry& entry, Unplaced unplaced, std::uint32_t index) {
  unplaced.key() = unplaced.mapped().index = index;
  Instance& instance = entry.instances.insert(std::move(unplaced)).position->second;
  tasks_[instance.task_id] = {entry.app.name, index};
  mark(entry, index);
  watch(entry, instance);
  store(entry);
  unsettled_.insert({entry.app.name, index});  // and another place may have waited for the room
}

// Precondition: a change is under way.
void Core::roll_out(Entry& entry, Instant now, Effects& effects) {
  if (entry.waits()) {
    return;
  }
  if (canary_share(entry)) {
    try_out(entry, now, effects);
    return;
  }
  auto [serving, twice] = count_serving(entry);
  const auto [one_less, in_turn, serving_min, most] = pace_of(entry);
  Allowance allowance(*this, entry, checks_replacements_ ? &unchecked_ : nullptr, now);
  bool done = true;
  for (const std::uint32_t place : places_with_primary_last(entry)) {
    Instance& old = entry.instances.at(place);
    const auto next = entry.instances.find(place + next_place);
    const bool replaced = next != entry.instances.end() && serves(entry, next->second);
    if (old.task_id.empty() && replaced) {
      take_place(entry, place);
    } else if (old.task_id.empty() || old.version == entry.app.version) {
      done = done && next == entry.instances.end();
      if (!old.task_id.empty() && next != entry.instances.end()) {
        drop_next(entry, next->second, now, effects);
      }
    } else {
      const bool is_too_early = must_stay_primary(entry, old, done);
      done = false;
      const bool alive = is_alive(old) && old.eviction == Eviction::none;
      const std::uint32_t less = serves(entry, old) ? 1 : 0;
      // What the leader before has left may serve well: nobody has told yet.
      if (!alive || is_too_early || entry.on_hold || untold_.contains(old.task_id)) {
        continue;
      }
      const bool begins =
          next == entry.instances.end() && !in_turn && entry.instances.size() < most;
      const bool holds_port =
          next != entry.instances.end() && waits_for_port(entry, next->second, old, now);
      const std::uint32_t least = holds_port ? std::min(serving_min, one_less) : serving_min;
      const std::uint32_t left = serving - less - (replaced || less == 0 ? 0 : twice);
      if (begins && less != 0) {
        begin_next(entry, place, now);
      } else if ((replaced || next == entry.instances.end() || in_vain(entry, next->second)) &&
                 (left >= least || (in_turn && less == 0)) && allowance.take(old, replaced)) {
        if (next != entry.instances.end() && !replaced) {
          erase(entry, next->first);  // it may need what the old one holds: a port, or the room
        }
        serving -= less;
        twice -= replaced ? less : 0;
        evict(entry, old, now, effects);
      } else if (begins && old.phase == Phase::running) {
        begin_next(entry, place, now);  // it runs and does not serve: what replaces it may
      }
    }
  }
  if (done) {
    end_canary_override(&entry.app);
    entry.former.reset();
    entry.overtaken.clear();
    store(entry);
    effects.push_back(Note{entry.app.name, 0, "changed", "the rolling update is complete", "", ""});
  }
}

// --- a change that comes while another one is rolled out
//
// Three versions and more may then run. Whichever serves in a place is the one to be replaced
// there, also if it came as the next one and the place is not yet its own (I6).

// Of what the leader before has left nobody knows until a master tells.
bool Core::may_serve(const Entry& entry, const Instance& instance) const {
  return is_good(entry, instance) || untold_.contains(instance.task_id);
}

// In how many places each version that is not wanted serves.
std::map<std::uint64_t, std::uint32_t> Core::places_served(const Entry& entry) const {
  std::map<std::uint64_t, std::uint32_t> served;
  for (const auto& [index, instance] : entry.instances) {
    const auto own = entry.instances.find(place_of(index));
    const bool is_spare =
        is_next(index) && own != entry.instances.end() && is_good(entry, own->second);
    if (instance.version != entry.app.version && !is_spare && may_serve(entry, instance)) {
      ++served[instance.version];
    }
  }
  return served;
}

// `before` was being rolled out, and the app has a newer version now. The former one, which starts
// again in a place that waits and which a trial goes back to, is the one that serves most.
void Core::overtake(Entry& entry, const App& before) const {
  entry.overtaken.emplace(before.version, before);
  std::map<std::uint64_t, std::uint32_t> served = places_served(entry);
  for (auto& [version, app] : entry.overtaken) {
    if (served[version] > served[entry.former->version]) {
      entry.overtaken.emplace(entry.former->version, *entry.former);
      entry.former = app;
    }
  }
  std::set running(std::from_range, entry.instances | std::views::values |
                                        std::views::transform(&Instance::version));
  running.erase(entry.former->version);
  std::erase_if(entry.overtaken, [&](const auto& one) { return !running.contains(one.first); });
}

// If the app is again what it was, what still runs of that stays. Where another version has taken
// over, the way back is a change like any other, but needs no trial.
void Core::go_back(Entry& entry, const App& before) const {
  entry.overtaken.emplace(before.version, before);
  bool is_back = runs_the_same(entry.app, *entry.former);
  std::set<std::uint64_t> same;  // compared once each: an app may be large, and its instances many
  if (is_back) {
    same.insert(entry.former->version);
  }
  for (const auto& [version, app] : entry.overtaken) {
    if (runs_the_same(entry.app, app)) {
      same.insert(version);
    }
  }
  for (auto& [index, instance] : entry.instances) {
    if (same.contains(instance.version) && !instance.must_move) {
      instance.proven = is_good(entry, instance);
      instance.version = entry.app.version;
      mark(entry, index);
      is_back = is_back || (instance.proven && !is_next(index));
    }
  }
  if (is_back && places_served(entry).empty()) {
    entry.former.reset();
    entry.overtaken.clear();
    return;
  }
  entry.canary_step = is_back ? without_canary : entry.canary_step;
  overtake(entry, before);
}

// Whether a next instance that is not wanted any more has to stay, since its place has nothing else
// that serves. It is then the place's own, and the one that was so ends beside it.
bool Core::stands_in(Entry& entry, Instance& next) {
  const std::uint32_t place = place_of(next.index);
  const auto own = entry.instances.find(place);
  if (!is_next(next.index) || !entry.former || !entry.places.contains(place) ||
      own == entry.instances.end() || (is_good(entry, own->second) && !is_evicted(own->second)) ||
      is_evicted(next) || !may_serve(entry, next)) {
    return false;
  }
  if (untold_.contains(next.task_id) || untold_.contains(own->second.task_id)) {
    return true;  // it is looked at again when a master has told
  }
  if (own->second.task_id.empty()) {
    take_place(entry, place);
    return true;
  }
  auto ending = take_out(entry, place);
  put_in(entry, take_out(entry, next.index), place);
  put_in(entry, std::move(ending), place + next_place);
  return true;
}

}  // namespace synod::services::core
