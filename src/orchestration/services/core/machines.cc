#include "orchestration/services/core/machines.h"

#include <algorithm>

#include "orchestration/resources/features.h"
#include "orchestration/services/core/names.h"

namespace synod::services::core {
namespace {

constexpr Duration avoided_first = Duration::seconds(30);
constexpr Duration avoided_max = Duration::seconds(1800);
// So many that could not begin say that it is not theirs.
constexpr std::ptrdiff_t apps_to_blame_machine = 2;

// All runs of a job count as one.
std::string who_is(const std::string& app) {
  return app.starts_with(run_prefix) ? app.substr(0, app.rfind('-')) : app;
}

}  // namespace

void Machines::offered(const Offer& offer) {
  Machine& machine = machines_[offer.agent_id];
  machine.name = offer.agent_name;
  const auto zone = offer.traits.find("@zone");
  machine.zone = zone == offer.traits.end() ? "" : zone->second;
  has_zones_ = has_zones_ || !machine.zone.empty();
  const auto first = offer.traits.lower_bound(resources::missing_feature_prefix);
  if (machine.failures.empty() && (first == offer.traits.end() ||
                                   !first->first.starts_with(resources::missing_feature_prefix))) {
    return;
  }
  // A missing feature is a failure under its own name, which lasts while it is advertised.
  for (const char* feature : {resources::missing_images, resources::missing_bridge}) {
    if (offer.traits.contains(feature)) {
      machine.failures[feature] = {Instant::max(), Duration(), true};
    } else {
      machine.failures.erase(feature);
    }
  }
}

std::string Machines::zone_of(const std::string& agent) const {
  const auto machine = machines_.find(agent);
  return machine == machines_.end() ? "" : machine->second.zone;
}

void Machines::failed(const std::string& agent, const std::string& app, bool had_begun,
                      Instant now) {
  const auto found = machines_.find(agent);
  if (found == machines_.end()) {
    return;
  }
  Machine& machine = found->second;
  blamed_.insert(agent);
  // One that is over counts for as long again: who fails then has not learnt anything.
  std::erase_if(machine.failures,
                [now](const auto& one) { return one.second.until() + one.second.avoided <= now; });
  Failure& failure = machine.failures[who_is(app)];
  if (failure.until() <= now) {  // else it is one of several that failed together
    failure.avoided = std::clamp(failure.avoided * 2, avoided_first, avoided_max);
  }
  failure.at = now;
  failure.had_begun = had_begun;
  const auto blaming = std::count_if(
      machine.failures.begin(), machine.failures.end(),
      [now](const auto& one) { return !one.second.had_begun && one.second.until() > now; });
  if (!had_begun && blaming >= apps_to_blame_machine) {
    machine.avoided_by_all = std::max(machine.avoided_by_all, failure.until());
  }
}

void Machines::began(const std::string& agent, const std::string& app) {
  const auto machine = machines_.find(agent);
  if (machine == machines_.end()) {
    return;
  }
  machine->second.avoided_by_all = Instant();
  const auto failure = machine->second.failures.find(who_is(app));
  if (failure != machine->second.failures.end() && !failure->second.had_begun) {
    machine->second.failures.erase(failure);
  }
}

void Machines::recovered(const std::string& agent, const std::string& app) {
  const auto machine = machines_.find(agent);
  if (machine != machines_.end()) {
    machine->second.failures.erase(who_is(app));
  }
}

bool Machines::avoids(const Machine& machine, const std::string& who, Instant now) {
  if (machine.avoided_by_all > now) {
    return true;
  }
  const auto failure = machine.failures.find(who);
  return failure != machine.failures.end() && failure->second.until() > now;
}

bool Machines::avoids(const std::string& app, const std::string& agent, Instant now) const {
  if (!blamed_.contains(agent)) {
    return false;
  }
  const auto machine = machines_.find(agent);
  return machine != machines_.end() && avoids(machine->second, who_is(app), now);
}

bool Machines::cannot_begin(const std::string& app, const std::string& agent, Instant now) const {
  if (!avoids(app, agent, now)) {
    return false;
  }
  const std::map<std::string, Failure>& failures = machines_.at(agent).failures;
  const auto failure = failures.find(who_is(app));
  return failure != failures.end() && !failure->second.had_begun;
}

std::vector<std::string> Machines::avoided(const std::string& app, Instant now) const {
  std::vector<std::string> names;
  const std::string who = blamed_.empty() ? "" : who_is(app);
  for (const std::string& agent : blamed_) {
    const Machine& machine = machines_.at(agent);
    if (avoids(machine, who, now)) {
      names.push_back(machine.name);
    }
  }
  return names;
}

bool Machines::has_other(const std::string& app, Instant now) const {
  const std::string who = who_is(app);
  return std::any_of(machines_.begin(), machines_.end(),
                     [&](const auto& one) { return !avoids(one.second, who, now); });
}

std::uint32_t Machines::next_port(const std::string& agent) const {
  const auto machine = machines_.find(agent);
  return machine == machines_.end() ? 0 : machine->second.next_port;
}

void Machines::set_next_port(const std::string& agent, std::uint32_t port) {
  const auto machine = machines_.find(agent);
  if (machine != machines_.end()) {
    machine->second.next_port = port;
  }
}

}  // namespace synod::services::core
