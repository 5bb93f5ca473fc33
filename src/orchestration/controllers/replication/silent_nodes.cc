#include "orchestration/controllers/replication/silent_nodes.h"

#include <ranges>

namespace synod::services::replicas {
namespace {

constexpr std::size_t witnesses_wanted = 2;
constexpr Duration lost_remembered_for = Duration::seconds(120);

}  // namespace

void SilentNodes::review(const Users& apps, const forecast::Snapshot* nodes, Instant now,
                         Polls* polls, Events* events) {
  std::erase_if(lost_until_, [&](const auto& one) {
    return one.second < now || links_.report(one.first) != nullptr;
  });
  std::set<std::string> watched(std::from_range, std::views::keys(lost_until_));
  for (const core::Core::Entry* entry : apps) {
    for (const auto& [agent, count] : entry->tasks_on) {
      watched.insert(agent);
    }
  }
  for (std::size_t i = 0;
       !watched.empty() && nodes != nullptr && i < nodes->nodes.size() && i <= witnesses_wanted;
       ++i) {
    watched.insert(nodes->nodes[i].id);
  }
  std::erase_if(addresses_, [&](const auto& one) { return !watched.contains(one.first); });
  for (const std::string& agent : watched) {
    (*polls)[agent].at_least_every(Duration::seconds(1));
    if (const NodeReport* report = links_.report(agent)) {
      addresses_[agent] = report->address;
    }
  }
  for (const core::Core::Entry* entry : apps) {
    for (const auto& [index, instance] : entry->instances) {
      const Duration silence = links_.silent_for(instance.agent_id);
      if (core::is_alive(instance) && silence > Duration() &&
          is_confirmed(instance.agent_id, polls) && silence >= entry->app.replaces_silent_after) {
        lost_until_[instance.agent_id] = now + lost_remembered_for;
        events->emplace_back(
            lost_with_its_node(instance, now, "other nodes confirm that its node is unreachable"));
      }
    }
  }
}

bool SilentNodes::is_confirmed(const std::string& agent, Polls* polls) const {
  if (!addresses_.contains(agent)) {
    return false;
  }
  const std::string& address = addresses_.at(agent);
  std::size_t asked = 0;
  std::size_t confirming = 0;
  for (const auto& [witness, own] : addresses_) {
    if (const NodeReport* report = links_.report(witness);
        report != nullptr && asked < witnesses_wanted) {
      ++asked;
      (*polls)[witness].probes.insert(address);
      (*polls)[witness].at_least_every(Duration::millis(200));
      confirming += report->reaches.contains(address) && !report->reaches.at(address) ? 1 : 0;
    }
  }
  return asked > 0 && confirming == asked;
}

}  // namespace synod::services::replicas
