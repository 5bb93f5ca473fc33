#include "orchestration/services/core/eviction/rule.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/health.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/suspensions/suspensions.h"

namespace synod::services::core {
namespace {

constexpr Duration delay_per_crash = Duration::seconds(60);
constexpr Duration crash_delay_max = Duration::seconds(600);

// As many as its own update would keep, and at least one.
std::int64_t surge_minimum_of(const Core::Entry& entry) {
  const std::int64_t desired = std::ssize(entry.places);
  const std::int64_t asked = (desired * entry.app.serving_min_milli + 999) / 1000;
  return std::max<std::int64_t>(1, std::min(asked, desired - 1));
}

bool holds_requested_port(const placement::Candidate& one, const placement::Request& request) {
  return std::ranges::any_of(request.ports, [&one](const placement::HostPort& port) {
    return std::ranges::contains(one.allocation.ports, port.number);
  });
}

// Of "shop/web" and of the job "shop.report"; "" outside any.
std::string namespace_in(const std::string& name) {
  const std::size_t end = name.find(!name.contains('/') ? '.' : '/');
  return end == std::string::npos ? "" : name.substr(0, end);
}

}  // namespace

TaskIds nominated_victims(const Core& core) {
  TaskIds victims;
  for (const auto& [app, index] : core.nominees()) {
    if (const auto& nomination = core.apps().at(app).instances.at(index).nomination) {
      victims.insert(nomination->victims.begin(), nomination->victims.end());
    }
  }
  return victims;
}

Availability::Availability(const Core& core, const Core::Entry& entry, const TaskIds& gone)
    : desired_(std::ssize(entry.places)),
      min_available_(core.has(PlantedBug::eviction_ignores_minimum) ? 0 : entry.app.min_available),
      surge_minimum_(surge_minimum_of(entry)),
      is_unconfirmed_(entry.tracking.is_unconfirmed) {
  for (const auto& [index, one] : entry.instances) {
    if (Core::is_good(entry, one) && !is_evicted(one) && !gone.contains(one.task_id) &&
        entry.places.contains(place_of(index)) && !is_suspended(entry, index)) {
      tasks_[one.task_id] = place_of(index);
      ++places_[place_of(index)];
    }
  }
}

std::int64_t Availability::minimum(Purpose purpose) const {
  switch (purpose) {
    case Purpose::surge: return std::max(min_available_, surge_minimum_);
    case Purpose::own_update: return std::min(min_available_, desired_ - 1);
    case Purpose::required: break;
  }
  return min_available_;
}

bool Availability::allows(const Instance& instance, Purpose purpose) const {
  const auto task = tasks_.find(instance.task_id);
  if (task == tasks_.end()) {
    // After a failover it may be ready although no master has said so yet.
    return min_available_ == 0 || !is_unconfirmed_ || instance.phase != Phase::launching;
  }
  return places_.at(task->second) > 1 || ready() > minimum(purpose);
}

void Availability::take(const std::string& task) {
  if (const auto taken = tasks_.extract(task); taken && --places_.at(taken.mapped()) == 0) {
    places_.erase(taken.mapped());
  }
}

std::string why_not_evict(const Core& core, const Core::Entry& entry,
                          const std::set<std::uint32_t>& places) {
  if (entry.app.min_available == 0) {
    return "";
  }
  Availability left(core, entry, nominated_victims(core));
  const std::int64_t ready = left.ready();
  for (const auto& [index, instance] : entry.instances) {
    if (!places.contains(place_of(index))) {
      continue;
    }
    if (!left.allows(instance, Purpose::required)) {
      return entry.app.name + " would fall below its minAvailable of " +
             std::to_string(entry.app.min_available) + " (" + std::to_string(ready) + " of " +
             std::to_string(entry.places.size()) + " ready)";
    }
    left.take(instance.task_id);
  }
  return "";
}

bool overrides_minimum(const Core& core, const App& victim, std::uint32_t priority) {
  return priority > core.quotas().priority_max(victim);
}

Purpose purpose_of(const Core::Entry& entry, const Instance& waiting) {
  const auto own = entry.instances.find(place_of(waiting.index));
  return is_next(waiting.index) && own != entry.instances.end() &&
                 Core::is_good(entry, own->second) && !own->second.must_move
             ? Purpose::surge
             : Purpose::required;
}

Instant preempts_from(const Core::Entry& entry, const Instance& waiting) {
  const auto is_looping = [&entry](const auto& one) {
    return recent_crashes(entry, one.second) >= crash_loop_min;
  };
  if (purpose_of(entry, waiting) == Purpose::surge &&
      std::any_of(entry.instances.lower_bound(next_place), entry.instances.end(), is_looping)) {
    return Instant::max();
  }
  // Not never: it may have crashed for want of a database, and only running shows that it is well.
  const std::int64_t crashes = recent_crashes(entry, waiting);
  return crashes < crash_loop_min
             ? Instant()
             : waiting.since + std::min(delay_per_crash * (crashes - 1), crash_delay_max);
}

const Availability& EvictionBudget::of(const Core::Entry& entry) {
  auto known = apps_.find(entry.app.name);
  if (known == apps_.end() || known->second.revision != entry.revision) {
    known = apps_.insert_or_assign(entry.app.name, Counted{entry.revision, {*core_, entry, gone_}})
                .first;
  }
  return known->second.availability;
}

void EvictionBudget::take(const std::string& task) {
  gone_.insert(task);
  const Core::Entry* entry = core_->look_up(task).first;
  if (entry != nullptr && apps_.contains(entry->app.name)) {
    apps_.at(entry->app.name).availability.take(task);
  }
}

// The instances of an app on one node are alike but for their ports. So the first ones use up what
// the app can spare.
std::vector<placement::Candidate> EvictionBudget::rate(std::vector<placement::Candidate> candidates,
                                                       const placement::Request& request,
                                                       Purpose purpose) {
  using placement::Harm;
  std::erase_if(candidates, [&](const placement::Candidate& one) {
    return one.priority >= request.priority || has_taken(one.task);
  });
  std::ranges::stable_partition(
      candidates, [&](const auto& one) { return holds_requested_port(one, request); });
  std::vector<placement::Candidate> allowed;
  std::map<std::string, std::int64_t> taken;  // by app
  for (placement::Candidate& candidate : candidates) {
    // A task that a dry run has started is unknown, and keeps the harm that it was given.
    const auto [entry, instance] = core_->look_up(candidate.task);
    if (entry != nullptr && !is_service(entry->app)) {
      candidate.harm = survives_eviction(entry->app) ? Harm::none : Harm::lost_run;
    } else if (entry != nullptr) {
      const Availability& app = of(*entry);
      const bool counts = app.counts(candidate.task);
      const std::int64_t left = app.ready() - (counts ? ++taken[entry->app.name] : 0);
      const bool is_needed = counts ? left < app.minimum(purpose) : !app.allows(*instance, purpose);
      if (is_needed && (purpose != Purpose::required ||
                        !overrides_minimum(*core_, entry->app, request.priority))) {
        continue;
      }
      const bool is_only_hope = entry->places.size() == 1 && instance->crashes.count == 0;
      candidate.harm = left == 0 && (counts || is_only_hope) ? Harm::outage
                       : is_needed                           ? Harm::below_minimum
                                                             : Harm::none;
    }
    allowed.push_back(std::move(candidate));
  }
  return allowed;
}

std::string preemption_text(const App& victim, const std::string& preemptor) {
  return "preempted by " + (namespace_in(shown_name(victim)) == namespace_in(preemptor)
                                ? preemptor
                                : "an app of another namespace");
}

}  // namespace synod::services::core
