// Users' wishes, records, time.
#include "orchestration/services/core/core.h"

#include <algorithm>

#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/core/failover/lost_nodes.h"
#include "orchestration/services/core/failover/primary.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/core/suspensions/suspensions.h"
#include "orchestration/services/core/words.h"
#include "platform/base/checksum.h"

#include "orchestration/services/core/containers/restarts.h"
#include "orchestration/services/core/storage/bindings.h"

namespace synod::services::core {
namespace {

Instant time_of(const Event& event) {
  return std::visit([](const auto& e) { return e.now; }, event);
}

// Which of an app's instances stay when there are to be fewer: the lesser stay. First those that
// somebody chose to end, then those that serve least, then by age.
std::tuple<bool, int, std::int64_t, std::uint32_t> expendable(const App& app,
                                                              const Instance* instance,
                                                              std::uint32_t place,
                                                              const std::set<std::string>& chosen) {
  // The highest numbers go, so that the others stay 1 to N, with their names or their files.
  if (app.stable_identity || (!app.layer.empty() && app.primary_check.empty())) {
    return {instance != nullptr && chosen.contains(instance->task_id), 0, 0, place};
  }
  // One that rests in a wanted place was suspended, which must not make it the first to go.
  const bool was_suspended = instance != nullptr && instance->phase == Phase::resting;
  if (instance == nullptr || (instance->task_id.empty() && !was_suspended)) {
    const bool is_done =
        app.keeps_result && instance != nullptr && instance->phase == Phase::finished;
    return {false, is_done && app.completes ? -1 : 4, 0, place};
  }
  const int rank = claims_primary(*instance)                            ? -1
                   : instance->phase == Phase::running || was_suspended ? 0
                   : instance->phase == Phase::launching                ? 1
                   : instance->phase == Phase::storing                  ? 2
                                                                        : 3;
  const std::int64_t age = instance->staged_ms;
  return {chosen.contains(instance->task_id), rank, app.oldest_end_first ? -age : age, place};
}

// Both without the instances.
Record record_of(const Core::Entry& entry) {
  Record record;
  record.app = entry.app;
  record.former = entry.former;
  record.move = entry.move;
  record.suspensions = entry.suspensions;
  for (const auto& [version, app] : entry.overtaken) {
    record.overtaken.push_back(app);
  }
  record.status = entry.status;
  record.removed = entry.removed;
  record.after = entry.after;
  record.held = entry.held;
  record.nodes = entry.nodes;
  record.canary_step = entry.canary_step;
  record.canary_passed = entry.canary_passed;
  if (!entry.places.empty() && *entry.places.rbegin() != entry.places.size()) {
    record.places = entry.places;
  }
  return record;
}

void restore_entry(const Record& record, Core::Entry& entry) {
  entry.app = record.app;
  entry.former = record.former;
  entry.move = record.move;
  entry.suspensions = record.suspensions;
  for (const App& app : record.overtaken) {
    entry.overtaken.emplace(app.version, app);
  }
  entry.status = record.status;
  entry.status.clock.since.reset();
  entry.removed = record.removed;
  entry.after = record.after;
  entry.held = record.held;
  entry.canary_step = record.canary_step;
  entry.canary_passed = record.canary_passed;
  entry.places = record.places;
  entry.nodes = record.nodes;
  for (const auto& [place, node] : entry.nodes) {
    entry.place_on[node.agent_id] = place;
  }
}

Instance restored(const App& app, Instance instance) {
  // Whether a task ran there, only the leader before knew. But the launch that was to make its
  // persistent volumes may have been lost with that leader.
  if (!instance.task_id.empty()) {
    instance.home_is_new = !app.volumes.empty() && (instance.home_is_new || instance.home.empty());
  }
  instance.home_watch = {};
  instance.primary.reset();
  if (instance.eviction == Eviction::storing) {
    instance.eviction = Eviction::stored;
  }
  if (!instance.preempted_by.empty()) {
    instance.last = preemption_text(app, instance.preempted_by);
  }
  return instance;
}

// All of them, or of many those that have changed.
void add_instances(Core::Entry& entry, const BlockSizes& sizes, Store* store) {
  const auto add = [&entry, store](const Instance& instance) {
    if (!instance.task_id.empty() || !instance.home.empty() || is_over(instance.phase) ||
        returns_to_its_files(entry.app, instance) || instance.generation != 0) {
      store->record.instances.push_back(instance);
    } else if (instance.crashes.count != 0 || instance.nomination ||
               !instance.preempted_by.empty()) {
      // Without its last agent, which a new leader would take for the home of its volumes.
      Instance& stored = store->record.instances.emplace_back(instance);
      stored.agent_id.clear();
      stored.agent_name.clear();
    }
  };
  const bool in_blocks = entry.instances.size() > sizes.without_blocks_max;
  std::set<std::uint32_t> changed = std::exchange(entry.unsaved, {});
  store->in_blocks = in_blocks;
  if (!std::exchange(entry.in_blocks, in_blocks) || !in_blocks) {
    for (const auto& [index, instance] : entry.instances) {
      add(instance);
    }
    return;
  }
  for (const std::uint32_t block : changed) {
    auto it = entry.instances.lower_bound(block * sizes.block);
    for (; it != entry.instances.end() && sizes.block_of(it->first) == block; ++it) {
      add(it->second);
    }
  }
  store->blocks = std::move(changed);
}

std::string display_name(const App& app, const Instance& instance) {
  return app.name + "." + std::to_string(place_of(instance.index));
}

bool has_task(Phase phase) {
  return phase == Phase::storing || phase == Phase::launching || phase == Phase::running ||
         phase == Phase::leaving || phase == Phase::stopping;
}

// The invariants of one app.
std::string check_entry(const Core::Entry& entry, const std::set<Core::Place>& nominees) {
  const std::string& name = entry.app.name;
  if (entry.nodes.size() != entry.place_on.size() ||
      (entry.app.global && !entry.removed && entry.app.instances != entry.nodes.size())) {
    return "I9 the places of " + name + " are not its agents";
  }
  for (const auto& [index, instance] : entry.instances) {
    const std::string who = display_name(entry.app, instance);
    if (has_task(instance.phase) == instance.task_id.empty()) {
      return "I2 " + who + " is " + to_string(instance.phase) + " with task \"" + instance.task_id +
             "\"";
    }
    if ((instance.phase == Phase::waiting) != entry.waiting.contains(index)) {
      return "index of what waits: " + who;
    }
    if (instance.nomination.has_value() != nominees.contains({name, index})) {
      return "index of nominees: " + who;
    }
  }
  return "";
}

// In looks at an offer (placement.cc).
constexpr std::int64_t record_cost = 600;
constexpr std::int64_t instance_cost = 20;
constexpr std::int64_t look_cost = 60;

}  // namespace

void Core::step(const Event& event, Effects& effects) {
  if (const auto* learn = std::get_if<Learn>(&event)) {
    on(*learn, effects);
    return;
  }
  if (!leading_ && !std::holds_alternative<Lead>(event)) {
    return;
  }
  continues_ = continues_ && !std::holds_alternative<GoOn>(event);
  std::visit([&](const auto& e) { on(e, effects); }, event);
  // What waits for its turn waits for GoOn; what comes before it is not held up by that. Users who
  // want little are served at once.
  const bool has_wish = std::holds_alternative<Deploy>(event) ||
                        std::holds_alternative<Abandon>(event) ||
                        std::holds_alternative<Hold>(event) || std::holds_alternative<Leave>(event);
  work_left_ = continues_ && !(has_wish && !taking_) ? 0 : work_max_;
  take_wishes(time_of(event), effects);
  work_left_ = continues_ ? 0 : work_left_;
  if (!is_taking()) {
    for (const std::string& name : std::exchange(deferred_, {})) {
      unsettled_.insert({name, 0});
    }
  }
  look_at_all();
  ask_about_all(time_of(event), effects);
  carry_on(time_of(event), effects);
  work_left_ = work_max_;
  settle(time_of(event), effects);
  work_left_ = continues_ ? 0 : work_max_;
  store_volumes(volumes_, effects);
  write_records(effects);
  want_offers(effects);
  set_timer(effects);
  const bool is_done = !offers_.has_work() && unwritten_.empty() && !looked_at_ &&
                       !reconciler_.has_work() && !taking_ && undone_.empty() && wishes_.empty() &&
                       unsettled_.empty() && dirty_statuses_.empty();
  if (!continues_ && !is_done) {
    continues_ = true;
    effects.push_back(Continue{});
  }
  if (planted_ == PlantedTaskBug::scheduler_never_reconciles) {
    std::erase_if(effects, [](const Effect& e) { return std::holds_alternative<Reconcile>(e); });
  }
}

void Core::on(const Learn& event, Effects& /*effects*/) {
  if (!learning_) {
    plant(std::exchange(*this, Core(planted_, *past_, sizes_, matches_, work_max_)).planted_bug_);
    learning_ = true;
  }
  for (const Record& record : event.records) {
    take_in(record, event.now);
  }
  unsettled_.clear();  // nothing is done before all is known
}

void Core::on(const Lead& event, Effects& effects) {
  on(Learn{event.now, event.records}, effects);
  learning_ = false;
  leading_ = true;
  token_ = event.token;
  checks_replacements_ = event.checks_replacements;
  fencing_token_ = event.epoch << 32;
  wall_ahead_ms_ = event.at_ms - event.now.millis();
  load_volumes(event, apps_, volumes_);
  follow_image_volumes(*this, apps_);
  take_up(event, effects);
  for (const Place& nominee : nominees_) {
    mark_victims(nominee);
  }
  looked_at_ = "";
}

void Core::take_in(const Record& record, Instant now) {
  Entry& entry = apps_[record.app.name];
  restore_entry(record, entry);
  if (demands_ports(entry.app)) {
    port_claimers_.insert(entry.app.name);
  }
  if (entry.app.global && !entry.removed) {
    globals_.insert(entry.app.name);
    entry.discovers_until = Instant::max();  // from the subscription on
    choose_places(entry, {});
  }
  has_reserved_roles_ = has_reserved_roles_ || !reserved_role(entry.app).empty();
  entry.is_unseen = true;
  entry.revision = ++revisions_;
  service_ports_.take(entry.app);
  if (!entry.removed) {
    catalog_.exchange(entry.app.name, {true, entry.app.dependencies});
  }
  newest_ms_ = std::max(newest_ms_, entry.app.changed_ms);
  std::set<std::uint32_t> unsaved;
  for (const Instance& stored : record.instances) {
    take_in(entry, stored, now, &unsaved);
  }
  entry.in_blocks = record.in_blocks;
  if (entry.in_blocks) {
    entry.unsaved = std::move(unsaved);
  }
}

void Core::take_in(Entry& entry, const Instance& stored, Instant now,
                   std::set<std::uint32_t>* unsaved) {
  Instance& instance = entry.instances[stored.index];
  instance = restored(entry.app, stored);
  if (planted_ == PlantedTaskBug::new_leader_launches_again) {
    instance.task_id.clear();
  }
  if (instance.home.empty() && entry.app.keeps == Keeps::volumes &&
      (stored.generation == 0 || !stored.task_id.empty())) {
    instance.home = stored.agent_id;  // of a task that runs, or of an earlier release
    instance.home_name = stored.agent_name;
    unsaved->insert(sizes_.block_of(stored.index));
  }
  if (stored.nomination) {
    nominees_.insert({entry.app.name, stored.index});
  }
  if (stored.has_wiped_volumes) {
    wiping_.insert({entry.app.name, stored.index});
  }
  if (!stored.lost_task.empty()) {
    lost_[stored.lost_task] = {entry.app.name, stored.index};
  }
  if (!instance.task_id.empty()) {
    // It was launched, or its launch was cut short: only the master can tell.
    take_task(entry, instance);
    if (instance.stop_time == Duration()) {  // 0.6.0 did not store it
      instance.stop_time = self_stop_time(ran(entry, instance));
    }
    untold_.insert(instance.task_id);
    entry.tracking.is_unconfirmed = true;
    set_phase(entry, instance, Phase::launching, now);
  } else {
    const bool stays = is_over(stored.phase) || (stored.phase == Phase::resting && !entry.removed);
    set_phase(entry, instance, stays ? stored.phase : Phase::waiting, now);
  }
}

// Each is brought to what is wanted: at the latest when something happens to it (settle).
void Core::look_at_all() {
  while (looked_at_ && work_left_ > 0) {
    const auto next = apps_.upper_bound(*looked_at_);
    if (next == apps_.end()) {
      looked_at_.reset();
      return;
    }
    looked_at_ = next->first;
    work_left_ -= look_cost + static_cast<std::int64_t>(next->second.instances.size()) * look_cost;
    if (next->second.is_unseen) {
      unsettled_.insert({next->first, 0});
    }
  }
}

bool Core::knows_what_runs(Instant now, const std::string& app) const {
  const auto entry = apps_.find(app);
  return knows_what_runs(now) ||
         (entry != apps_.end() &&
          std::none_of(entry->second.instances.begin(), entry->second.instances.end(),
                       [this](const auto& one) { return untold_.contains(one.second.task_id); }));
}

void choose_places(Core::Entry& entry, const std::set<std::string>& chosen) {
  if (entry.app.global) {
    entry.places.clear();
    for (const auto& [place, node] : entry.nodes) {
      entry.places.insert(entry.places.end(), place);
    }
    return;
  }
  const std::size_t wanted = desired_count(entry);
  if (entry.places.size() > wanted) {
    using Rank = std::tuple<bool, int, std::int64_t, std::uint32_t>;
    std::vector<Rank> ranks;
    for (const std::uint32_t place : entry.places) {
      const auto it = entry.instances.find(place);
      ranks.push_back(expendable(entry.app, it == entry.instances.end() ? nullptr : &it->second,
                                 place, chosen));
    }
    const auto end = ranks.begin() + static_cast<long>(wanted);
    std::nth_element(ranks.begin(), end, ranks.end());
    entry.places.clear();
    std::for_each(ranks.begin(), end,
                  [&entry](const Rank& rank) { entry.places.insert(std::get<3>(rank)); });
  }
  for (std::uint32_t place = 1; entry.places.size() < wanted; ++place) {
    entry.places.insert(place);
  }
}

// The wish has changed: every instance is to be looked at, and missing ones are made (settle).
void Core::wait_anew(Entry& entry, const std::set<std::string>& chosen) {
  choose_places(entry, chosen);
  entry.looked_at = 0;
  unsettled_.insert({entry.app.name, 0});
}

void Core::on(const Retry& event, Effects& effects) {
  const auto it = apps_.find(event.name);
  if (it == apps_.end()) {
    effects.push_back(Reply{event.request, unknown_app(event.name)});
    return;
  }
  retry(it->second, event.now, true);
  // Or the next leader would find it over still.
  answer_with(store(it->second), event.request);
}

void Core::retry(Entry& entry, Instant now, bool also_finished) {
  for (auto& [index, instance] : entry.instances) {
    // A new version runs once its dependencies allow it (settle).
    const bool keeps_result =
        instance.phase == Phase::finished && entry.app.keeps_result && !also_finished;
    if (keeps_result || is_in_doubt(entry.app, instance)) {
      continue;
    }
    if (is_over(instance.phase) || instance.phase == Phase::restarting) {
      instance.failures = 0;
      instance.losses = 0;
      set_phase(entry, instance, Phase::waiting, now);
    }
  }
}

void Core::on(const EndTask& event, Effects& effects) {
  const auto [entry, instance] = find_task(event.task_id);
  if (instance == nullptr) {
    // Whoever asks has seen it run somewhere.
    effects.push_back(Kill{event.task_id, "", Duration::seconds(3)});
  } else if (instance->phase == Phase::launching || instance->phase == Phase::running ||
             instance->phase == Phase::leaving) {
    instance->ends_for_good = entry->app.restart == RestartPolicy::never && !is_service(entry->app);
    end(*entry, *instance, event.now, effects);
  } else if (instance->phase == Phase::storing) {
    effects.push_back(Reply{event.request, event.task_id + " is not launched yet; try again"});
    return;
  }
  effects.push_back(Reply{event.request, ""});
}

// The serial of the record that will hold what the app is now. Only one record of an app is on its
// way at a time: what changes meanwhile goes into the next.
std::uint64_t Core::store(Entry& entry) {
  if (entry.next_record == 0) {
    entry.next_record = ++serial_;
    writes_[entry.next_record].app = entry.app.name;
    if (entry.writing == 0) {
      unwritten_.insert(entry.app.name);
    }
  }
  return entry.next_record;
}

// The request is answered once this and all else that it asked for is durable.
void Core::answer_with(std::uint64_t serial, std::uint64_t request) {
  if (request != 0) {
    writes_[serial].requests.push_back(request);
    ++unanswered_writes_[request];
  }
}

void Core::write_records(Effects& effects) {
  while (!unwritten_.empty() && work_left_ > 0) {
    effects.emplace_back(next_store(apps_.at(unwritten_.extract(unwritten_.begin()).value())));
  }
  // A status goes with the next record; it gets one of its own only if none is due.
  while (!dirty_statuses_.empty() && work_left_ > 0) {
    Entry& entry = apps_.at(dirty_statuses_.extract(dirty_statuses_.begin()).value());
    if (entry.tracking.is_dirty && entry.writing == 0 && entry.next_record == 0) {
      entry.next_record = next_document();
      writes_[entry.next_record].app = entry.app.name;
      Store store = next_store(entry);
      store.is_for_status = true;
      effects.push_back(std::move(store));
    }
  }
}

Store Core::next_store(Entry& entry) {
  Store store{.record = record_of(entry)};
  const Record& record = store.record;
  entry.tracking.is_dirty = false;
  add_instances(entry, sizes_, &store);
  entry.writing = store.serial = std::exchange(entry.next_record, 0);
  work_left_ -= record_cost + static_cast<std::int64_t>(record.instances.size()) * instance_cost;
  return store;
}

void Core::on(const Stored& event, Effects& effects) {
  const auto write = writes_.find(event.serial);
  if (write == writes_.end()) {
    return;
  }
  const Write done = std::move(write->second);
  writes_.erase(write);
  const auto entry = apps_.find(done.app);
  if (entry != apps_.end() && entry->second.writing == event.serial) {
    entry->second.writing = 0;
    if (entry->second.next_record != 0) {
      unwritten_.insert(done.app);
    } else if (entry->second.tracking.is_dirty && !entry->second.removed) {
      dirty_statuses_.insert(done.app);
    }
  }
  for (const std::uint64_t request : done.requests) {
    written(request, event.why_not, effects);
  }
  for (const std::string& task : done.ends) {
    const auto told = unacknowledged_.find(task);
    if (!told->second.uuid.empty()) {
      effects.push_back(std::move(told->second));
    }
    unacknowledged_.erase(told);
  }
  for (const std::string& task : done.evicted) {
    if (Instance* one = find_task(task).second; one != nullptr && one->eviction != Eviction::none) {
      one->eviction = Eviction::stored;
      unsettled_.insert({done.app, one->index});
    }
  }
  withdraw(offers_.stored(event, done.offers, effects), event.now);
  for (const std::uint32_t index : done.nominees) {
    if (event.why_not.empty()) {
      mark_victims({done.app, index});
    } else if (nominees_.contains({done.app, index})) {
      drop_nomination(entry->second, entry->second.instances.at(index));
    }
  }
}

void Core::on(const Tick& event, Effects& effects) {
  timer_ = Instant::max();
  while (!alarms_.empty() && std::get<0>(*alarms_.begin()) <= event.now) {
    Entry& entry = apps_.at(std::get<1>(*alarms_.begin()));
    Instance& instance = entry.instances.at(std::get<2>(*alarms_.begin()));
    alarms_.erase(alarms_.begin());
    instance.alarm = Instant::max();
    alarm(entry, instance, event.now, effects);
  }
  while (!due_.empty() && due_.begin()->first <= event.now) {
    unsettled_.insert({due_.extract(due_.begin()).value().second, 0});
  }
  while (!status_alarms_.empty() && status_alarms_.begin()->first <= event.now) {
    Entry& entry = apps_.at(status_alarms_.begin()->second);
    set_status_alarm(entry, std::nullopt);
    unsettled_.insert({entry.app.name, 0});
  }
  reconciler_.tick(all_tasks(), event.now, effects);
}

void Core::alarm(Entry& entry, Instance& instance, Instant now, Effects& effects) {
  if (instance.home_watch.asks_at <= now) {
    ask_about_home(entry.app, subscribed_, now, instance, effects);
    return watch(entry, instance);
  }
  switch (instance.phase) {
    case Phase::restarting: set_phase(entry, instance, Phase::waiting, now); return;
    case Phase::waiting:
      if (entry.app.global) {
        wait_for_node(entry, instance, now);
      }
      unsettled_.insert({entry.app.name, instance.index});
      offers_.want_again(!machines_.avoided(entry.app.name, now).empty());
      offers_.want_again(!entry.app.layer.empty() ||
                         may_be_delayed(entry.app, instance, instance.since));
      if (renew_delay(*this, entry.app, instance, now, ask_again_after)) {
        instance.alarm = now + restart_check_interval;
        alarms_.insert({instance.alarm, entry.app.name, instance.index});
      }
      return;
    case Phase::leaving: end(entry, instance, now, effects); return;
    case Phase::resting:
      effects.push_back(Note{entry.app.name, place_of(instance.index), "left",
                             instance.home_name + " did not offer what is reserved there for it: " +
                                 "an operator can unreserve it",
                             "", ""});
      erase(entry, instance.index);
      unsettled_.insert({entry.app.name, 0});
      return;
    case Phase::launching: wait_for_begin(entry, instance, now, effects); return;
    case Phase::stopping:
      effects.push_back(Kill{instance.task_id, instance.agent_id, entry.kill_grace()});
      instance.until = now + ask_again_after;
      watch(entry, instance);
      return;
    case Phase::running: ran_until(entry, instance, now); return;
    default: return;
  }
}

void Core::set_timer(Effects& effects) {
  Instant next = alarms_.empty() ? Instant::max() : std::get<0>(*alarms_.begin());
  next = std::min(next, reconciler_.due());
  next = due_.empty() ? next : std::min(next, due_.begin()->first);
  next = status_alarms_.empty() ? next : std::min(next, status_alarms_.begin()->first);
  if (next != timer_ && next != Instant::max()) {
    effects.push_back(SetTimer{next});
  }
  timer_ = next;
}

std::uint64_t Core::digest() const {
  std::uint64_t h = hash64(token_, launches_);
  for (const auto& [name, entry] : apps_) {
    h = hash_mix(h, hash64(name, entry.app.version));
    for (const auto& [index, instance] : entry.instances) {
      h = hash_mix(h, hash64(instance.task_id, index));
      h = hash_mix(h, static_cast<std::uint64_t>(instance.phase));
      h = hash_mix(h, static_cast<std::uint64_t>(instance.until.nanos()));
    }
  }
  return h;
}

std::string Core::check() const {
  if (const std::string wrong = check_catalog() + volumes_.check(); !wrong.empty()) {
    return wrong;
  }
  std::size_t tasks = 0;
  std::size_t alarms = 0;
  for (const auto& [name, entry] : apps_) {
    if (entry.waiting.empty() == queue_.contains(name)) {
      return "index of hungry apps: " + name;
    }
    if (demands_ports(entry.app) && !port_claimers_.contains(name)) {
      return "index of apps with fixed ports: " + name;
    }
    if (std::string wrong = check_entry(entry, nominees_); !wrong.empty()) {
      return wrong;
    }
    for (const auto& [index, instance] : entry.instances) {
      alarms += instance.alarm != Instant::max() ? 1 : 0;
      if (instance.task_id.empty()) {
        continue;
      }
      ++tasks;
      const auto it = tasks_.find(instance.task_id);
      if (it == tasks_.end() || it->second != Place(name, index) ||
          !occupancy_.tasks_on(instance.agent_id).contains(instance.task_id)) {
        return "I2 task " + instance.task_id + " is not found by its id or agent";
      }
    }
  }
  if (alarms != alarms_.size()) {
    return "a timer belongs to no instance";
  }
  return tasks == tasks_.size() ? "" : "I2 a task belongs to no instance";
}

}  // namespace synod::services::core
