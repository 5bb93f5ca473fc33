// Which nodes are best suited to vote: first by the operator's preference, then by their zones.
//
// Invariants  I1 Each move improves the voters in that order, so moves end.
// Purity      Functions of their arguments.
#pragma once

#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "orchestration/controllers/nodes/core/records.h"

namespace synod::nodes {

using Hosts = std::vector<std::string>;

// Lower is better. `voters` may include the host.
using Rank = std::tuple<Preference, bool, int>;
Rank rank_among(const Records& records, const Hosts& voters, const std::string& host);

struct Move {
  std::string from;
  std::string to;
};
// Of voters that are equally suited, the last one moves.
std::optional<Move> best_move(const Records& records, const Hosts& voters, const Hosts& candidates);

}  // namespace synod::nodes
