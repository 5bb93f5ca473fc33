// Placement on a copy of the cluster: the scheduler's filters and ranking, without any effect.
//
// Purity  Plain values; same calls, same answers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/services/placement/preemption.h"

namespace synod::services::placement {

// Why each node is rejected; nullopt if one fits.
std::optional<std::vector<RejectedNode>> diagnose(const Query& query,
                                                  const std::vector<Node>& nodes);

class DryRun {
 public:
  DryRun(const std::vector<Node>& nodes, Occupancy occupancy, Matches matches, PortClaims claims);

  const std::vector<Node>& nodes() const { return nodes_.nodes(); }
  // Null if it is not in the cluster.
  const Node* find(const std::string& agent_id) const;

  Crowding least_crowding(const Peers& peers) const { return nodes_.least_crowding(peers); }
  // The node that the scheduler would choose; null if none fits.
  const Node* select(const Request& request, const Peers& peers,
                     const Avoidance& avoidance = {}) const;
  // The same, and the instance is there from now on.
  const Node* place(const Request& request, Peers* peers, const Avoidance& avoidance = {});
  // A task of the real cluster ends.
  void release(const std::string& task, const std::string& agent_id, const Allocation& allocation);
  // Precondition: none of the candidates has been released.
  std::optional<Preemption> preempt_on(const Request& request, const Peers& peers, const Node& node,
                                       std::vector<Candidate> candidates) const;
  bool has_task(const std::string& task, const Node& node) const {
    return occupancy_.tasks_on(node.id).contains(task);
  }
  // Empty if a node fits.
  std::vector<RejectedNode> rejections(const Request& request, const Peers& peers) const;

 private:
  NodeSet nodes_;
  Occupancy occupancy_;
  Matches matches_;
  PortClaims claims_;
  std::uint64_t placed_ = 0;
};

}  // namespace synod::services::placement
