// Global apps: one instance on each agent that matches.
//
// Offers say which agents there are, so they are not suppressed while there is such an app. Each
// agent has a place, and the app's `instances` counts these. An agent loses its place when it is
// lost or drained, matches no longer, or offers nothing for a while to an instance that waits.
#include <algorithm>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/requests.h"

namespace synod::services::core {
namespace {

// From a revival or a subscription until the master has offered every agent.
constexpr Duration discovery_time = Duration::seconds(2);

// The one whose volumes are on the agent, or whose task is still ending there; else an unused one.
std::uint32_t place_for(const Core::Entry& entry, const std::string& agent_id) {
  if (entry.instances.size() > entry.nodes.size()) {
    for (const auto& [index, instance] : entry.instances) {
      const bool is_there =
          instance.home == agent_id || (!instance.task_id.empty() && instance.agent_id == agent_id);
      if (is_there && !is_next(index) && !entry.nodes.contains(index)) {
        return index;
      }
    }
  }
  const bool is_dense = !entry.nodes.empty() && entry.nodes.rbegin()->first == entry.nodes.size();
  std::uint32_t place = is_dense ? entry.nodes.rbegin()->first : 1;
  while (entry.nodes.contains(place) || entry.instances.contains(place)) {
    ++place;
  }
  return place;
}

}  // namespace

void Core::discover_nodes(Entry& entry, Instant now) {
  entry.discovers_until = now + discovery_time;
  entry.beyond_quota.clear();
  due_.insert({now + discovery_time, entry.app.name});
  offers_.want_again();
}

void Core::follow_nodes(const Offer& offer, Instant now) {
  for (const std::string& name : globals_) {
    Entry& entry = apps_.at(name);
    const bool has_resources = uses_unreserved(entry.app) || offer.reserved.scalars.of("cpus") > 0;
    const bool matches = placement::meets(entry.app.constraints, offer.traits, matches_);
    const auto known = entry.place_on.find(offer.agent_id);
    if (known == entry.place_on.end()) {
      if (matches && has_resources && !is_cordoned(offer) && takes_offers_of(entry, offer.folder)) {
        add_node(entry, offer, now);
      }
    } else if (!matches && !entry.waits() && !entry.on_hold) {
      drop_node(entry, known->second);
    } else {
      entry.nodes.at(known->second).offered_at = now;
    }
  }
}

void Core::add_node(Entry& entry, const Offer& offer, Instant now) {
  if (!quotas_.empty()) {
    App one = entry.app;
    one.instances = 1;
    Quotas::Amounts more = quotas_.amounts_of(one);
    more[Quotas::apps_index] = 0;  // the app itself is counted already
    if (const auto excess = quotas_.excess(entry.app.name, more)) {
      entry.beyond_quota[offer.agent_id] =
          "no instance on " + offer.agent_name + ": " + excess_in_words(*this, *excess);
      unsettled_.insert({entry.app.name, 0});
      return;
    }
  }
  entry.beyond_quota.erase(offer.agent_id);
  const std::uint32_t place = place_for(entry, offer.agent_id);
  entry.nodes[place] = {offer.agent_id, offer.agent_name, now};
  entry.place_on[offer.agent_id] = place;
  entry.places.insert(place);
  count_nodes(entry);
  // At once, so that this very offer serves it.
  const auto [it, added] = entry.instances.try_emplace(place);
  it->second.index = place;
  if (added || it->second.phase == Phase::resting) {
    releasing_.erase({entry.app.name, place});
    set_phase(entry, it->second, Phase::waiting, now);
  }
  watch(entry, it->second);
}

void Core::drop_node(Entry& entry, std::uint32_t place) {
  const auto node = entry.nodes.extract(place);
  if (node.empty()) {
    return;
  }
  entry.place_on.erase(node.mapped().agent_id);
  entry.places.erase(place);
  count_nodes(entry);
  unsettled_.insert({entry.app.name, place});
}

void Core::count_nodes(Entry& entry) {
  count_wanted(entry.app, false);
  entry.app.instances = static_cast<std::uint32_t>(entry.nodes.size());
  count_wanted(entry.app, true);
  store(entry);
  unsettled_.insert({entry.app.name, 0});
}

// A place with a task goes when the master reports that task as lost. One that has finished stays,
// or it would run again if its agent returned.
void Core::lose_node(const std::string& agent_id) {
  for (const std::string& name : globals_) {
    Entry& entry = apps_.at(name);
    if (entry.beyond_quota.erase(agent_id) != 0) {
      unsettled_.insert({name, 0});
    }
    const auto place = entry.place_on.find(agent_id);
    if (place == entry.place_on.end()) {
      continue;
    }
    const auto instance = entry.instances.find(place->second);
    if (instance == entry.instances.end() ||
        (instance->second.task_id.empty() && instance->second.phase != Phase::finished)) {
      drop_node(entry, place->second);
    }
  }
}

// The timer of an instance that waits.
void Core::wait_for_node(Entry& entry, Instance& instance, Instant now) {
  const auto node = entry.nodes.find(instance.index);
  if (node == entry.nodes.end()) {
    return;
  }
  if (!subscribed_) {
    node->second.offered_at = now;  // nobody could have offered it
  }
  if (now - std::max(instance.since, node->second.offered_at) >= node_patience) {
    drop_node(entry, instance.index);
  } else {
    watch(entry, instance);
  }
}

}  // namespace synod::services::core
