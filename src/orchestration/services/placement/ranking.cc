#include "orchestration/services/placement/ranking.h"

#include <algorithm>
#include <utility>

namespace synod::services::placement {

Crowding crowding_on(const Node& node, const Peers& peers) {
  return {count_in(peers.by_zone, node.zone()), count_in(peers.by_agent, node.id)};
}

void NodeSet::add(Node node, std::size_t load) {
  by_agent_.emplace(node.id, nodes_.size());
  zones_.insert(node.zone());
  nodes_.push_back(std::move(node));
  loads_.push_back(load);
  order_.insert(key_of(nodes_.size() - 1));
}

std::optional<std::size_t> NodeSet::find(const std::string& agent_id) const {
  const auto found = by_agent_.lower_bound(agent_id);
  return found == by_agent_.end() || found->first != agent_id ? std::nullopt
                                                              : std::optional(found->second);
}

// Reservations do not count: an offer shows those of one role at most, and a forecast sees all.
NodeSet::Key NodeSet::key_of(std::size_t index) const {
  return {loads_[index], -nodes_[index].unreserved.scalars.of("cpus"), index};
}

Selection NodeSet::select_on(const std::string& agent_id, const Query& query) const {
  const auto [first, last] = by_agent_.equal_range(agent_id);
  const auto fits = std::find_if(first, last, [&](const auto& one) {
    return order_.contains(key_of(one.second)) && !check(query, nodes_[one.second]);
  });
  return {fits == last ? std::nullopt : std::optional(fits->second)};
}

Crowding NodeSet::least_crowding(const Peers& peers) const {
  Crowding least{UINT32_MAX, 0};
  for (const std::string& zone : zones_) {
    least.in_zone = std::min(least.in_zone, count_in(peers.by_zone, zone));
  }
  return least;
}

Selection NodeSet::select(const Query& query, const Avoidance& avoidance) const {
  if (!query.request.required_agent.empty()) {
    return select_on(query.request.required_agent, query);
  }
  using Rank = std::tuple<bool, Crowding, std::uint32_t>;
  const Rank unbeatable(false, least_crowding(query.peers), 0);
  Selection selection;
  Rank best;
  for (const auto& [load, cpus, index] : order_) {
    ++selection.examined;
    const Node& node = nodes_[index];
    if (check(query, node)) {
      continue;
    }
    const bool is_avoided = avoidance.avoids && avoidance.avoids(node);
    if (is_avoided && avoidance.is_strict) {
      selection.skipped_avoided = true;
      continue;
    }
    const Rank rank(is_avoided, crowding_on(node, query.peers),
                    count_in(query.peers.outdated_by_agent, node.id));
    if (!selection.node || rank < best) {
      selection.node = index;
      best = rank;
    }
    if (best == unbeatable) {
      break;
    }
  }
  return selection;
}

Allocation NodeSet::take(std::size_t index, const Query& query, const PortClaims& claims) {
  order_.erase(key_of(index));
  Allocation allocation = nodes_[index].take(query.request, query.matches, claims);
  ++loads_[index];
  order_.insert(key_of(index));
  return allocation;
}

void NodeSet::release(std::size_t index, const Allocation& allocation) {
  const bool is_open = order_.erase(key_of(index)) != 0;
  nodes_[index].release(allocation);
  loads_[index] -= loads_[index] == 0 ? 0 : 1;
  if (is_open) {
    order_.insert(key_of(index));
  }
}

}  // namespace synod::services::placement
