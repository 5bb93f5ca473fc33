// Which tasks must stop so that an instance fits: the fewest of lower priority, on one node.
//
// Purity  Functions of their arguments.
// Cost    The search on a node is exact within a fixed budget, which covers about a dozen
//         candidates of any sizes and many more of like size. Beyond it the largest go first. In
//         either case no victim could be spared.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "orchestration/services/placement/ranking.h"

namespace synod::services::placement {

// A task that may be preempted.
struct Candidate {
  std::string task;
  std::uint32_t priority = default_priority;
  Allocation allocation;  // what its end releases
};

struct Preemption {
  // Less is better.
  struct Cost {
    std::size_t victims = 0;
    std::uint32_t highest_priority = 0;
    Crowding crowding;

    friend auto operator<=>(const Cost&, const Cost&) = default;
  };

  std::string agent_id;
  std::vector<Candidate> victims;  // none: it fits as it is
  Cost cost;
};

// Only candidates below Request::priority are considered; among those of one priority the earlier
// are preferred. nullopt: it would not fit without all of them, or without `victims_max`.
std::optional<Preemption> preempt_on(const Query& query, const Node& node,
                                     std::vector<Candidate> candidates,
                                     std::size_t victims_max = SIZE_MAX);

// The cheapest of all nodes; among equals the first. nullopt: preemption helps nowhere.
using CandidatesOn = std::function<std::vector<Candidate>(const Node&)>;
std::optional<Preemption> find_preemption(const Query& query, std::span<const Node> nodes,
                                          const CandidatesOn& candidates_on);

}  // namespace synod::services::placement
