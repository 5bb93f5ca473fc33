// The nodes that instances are placed on, and the choice of the best one that passes the filters.
//
// Purity  Plain values; same calls, same answers.
// Cost    A choice ends at the first node that no later one can beat.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "orchestration/services/placement/filters.h"

namespace synod::services::placement {

// How many of its peers an instance would share a failure with. Less is better.
struct Crowding {
  std::uint32_t in_zone = 0;
  std::uint32_t on_agent = 0;

  friend auto operator<=>(const Crowding&, const Crowding&) = default;
};
Crowding crowding_on(const Node& node, const Peers& peers);

// Nodes that are used only if no other fits, or not at all.
struct Avoidance {
  std::function<bool(const Node&)> avoids;  // may be empty
  bool is_strict = false;
};

struct Selection {
  std::optional<std::size_t> node;
  std::int64_t examined = 0;
  bool skipped_avoided = false;  // one fits that is strictly avoided
};

class NodeSet {
 public:
  // `load`: our tasks on it. Nodes are numbered from 0; among equals the first is chosen.
  void add(Node node, std::size_t load);
  // It is not selected any more.
  void close(std::size_t index) { order_.erase(key_of(index)); }

  const std::vector<Node>& nodes() const { return nodes_; }
  // The first of that agent; an agent may have several offers.
  std::optional<std::size_t> find(const std::string& agent_id) const;

  // One that is not avoided; of these the least crowded, then the one with the fewest outdated
  // peers, the fewest tasks, and the most free CPUs.
  Selection select(const Query& query, const Avoidance& avoidance = {}) const;
  // No node can be less crowded than this.
  Crowding least_crowding(const Peers& peers) const;
  // Precondition: the filters pass.
  Allocation take(std::size_t index, const Query& query, const PortClaims& claims);
  void release(std::size_t index, const Allocation& allocation);

 private:
  using Key = std::tuple<std::size_t, Milli, std::size_t>;

  Key key_of(std::size_t index) const;
  Selection select_on(const std::string& agent_id, const Query& query) const;

  std::vector<Node> nodes_;
  std::vector<std::size_t> loads_;
  std::set<Key> order_;  // of those that are open
  std::multimap<std::string, std::size_t> by_agent_;
  std::set<std::string> zones_;
};

}  // namespace synod::services::placement
