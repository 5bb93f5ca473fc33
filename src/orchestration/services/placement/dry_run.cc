#include "orchestration/services/placement/dry_run.h"

#include <utility>

namespace synod::services::placement {

std::optional<std::vector<RejectedNode>> diagnose(const Query& query,
                                                  const std::vector<Node>& nodes) {
  std::vector<RejectedNode> rejected;
  for (const Node& node : nodes) {
    std::optional<Rejection> rejection = check(query, node);
    if (!rejection) {
      return std::nullopt;
    }
    rejected.push_back({node.id, node.name, std::move(*rejection)});
  }
  return rejected;
}

DryRun::DryRun(const std::vector<Node>& nodes, Occupancy occupancy, Matches matches,
               PortClaims claims)
    : occupancy_(std::move(occupancy)), matches_(std::move(matches)), claims_(std::move(claims)) {
  for (const Node& node : nodes) {
    nodes_.add(node, occupancy_.tasks_on(node.id).size());
  }
}

const Node* DryRun::find(const std::string& agent_id) const {
  const auto index = nodes_.find(agent_id);
  return index ? &nodes()[*index] : nullptr;
}

const Node* DryRun::select(const Request& request, const Peers& peers,
                           const Avoidance& avoidance) const {
  const auto index = nodes_.select({request, peers, occupancy_, matches_}, avoidance).node;
  return index ? &nodes()[*index] : nullptr;
}

const Node* DryRun::place(const Request& request, Peers* peers, const Avoidance& avoidance) {
  const Query query{request, *peers, occupancy_, matches_};
  const auto index = nodes_.select(query, avoidance).node;
  if (!index) {
    return nullptr;
  }
  const Allocation allocation = nodes_.take(*index, query, claims_);
  const Node& node = nodes()[*index];
  occupancy_.add("#" + std::to_string(++placed_), node.id, node.host, allocation.ports,
                 request.ports);
  peers->add(request.constraints, node);
  return &node;
}

void DryRun::release(const std::string& task, const std::string& agent_id,
                     const Allocation& allocation) {
  // A task that was launched after the copy was made holds nothing of it.
  const auto index = nodes_.find(agent_id);
  if (index && occupancy_.tasks_on(agent_id).contains(task)) {
    occupancy_.remove(task, agent_id, nodes()[*index].host);
    nodes_.release(*index, allocation);
  }
}

std::optional<Preemption> DryRun::preempt_on(const Request& request, const Peers& peers,
                                             const Node& node,
                                             std::vector<Candidate> candidates) const {
  return placement::preempt_on({request, peers, occupancy_, matches_}, node, std::move(candidates));
}

std::vector<RejectedNode> DryRun::rejections(const Request& request, const Peers& peers) const {
  return diagnose({request, peers, occupancy_, matches_}, nodes())
      .value_or(std::vector<RejectedNode>());
}

}  // namespace synod::services::placement
