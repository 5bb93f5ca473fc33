// Which tasks of lower priority must stop so that an instance fits, on one node: those of the least
// harm, then of the lowest priority, then where the instance is spread best, and then the fewest.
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

// What stopping a task costs its app, beyond a restart.
enum class Harm : std::uint8_t { none, lost_run, below_minimum, outage };

// A task that may be preempted.
struct Candidate {
  std::string task;
  std::uint32_t priority = default_priority;
  Allocation allocation;  // what its end releases
  Harm harm = Harm::none;
};

struct Preemption {
  // Less is better.
  struct Cost {
    bool has_victims = false;
    Harm harm = Harm::none;      // the worst
    std::uint32_t priority = 0;  // the highest with that harm
    Crowding crowding = {};
    std::size_t harmed = 0;
    std::size_t victims = 0;

    // No preemption is cheaper, where no task has a lower priority than this.
    static Cost least(std::uint32_t priority) { return {true, Harm::none, priority, {}, 0, 1}; }

    friend auto operator<=>(const Cost&, const Cost&) = default;
  };

  std::string agent_id;
  std::vector<Candidate> victims;  // none: it fits as it is
  Cost cost;
};

// Only candidates below Request::priority are considered; among those of one priority the earlier
// are preferred. nullopt: it would not fit without all of them.
std::optional<Preemption> preempt_on(const Query& query, const Node& node,
                                     std::vector<Candidate> candidates);

// The cheapest of all nodes; among equals the first. nullopt: preemption helps nowhere.
using CandidatesOn = std::function<std::vector<Candidate>(const Node&)>;
std::optional<Preemption> find_preemption(const Query& query, std::span<const Node> nodes,
                                          const CandidatesOn& candidates_on);

}  // namespace synod::services::placement
