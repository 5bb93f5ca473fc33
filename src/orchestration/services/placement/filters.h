// Whether an instance can run on a node: an ordered list of checks, of which the first to fail
// gives the reason.
//
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <span>

#include "orchestration/services/placement/occupancy.h"
#include "orchestration/services/placement/peers.h"
#include "orchestration/services/placement/rejection.h"

namespace synod::services::placement {

// One instance that is to be placed, and what is around it.
struct Query {
  const Request& request;
  const Peers& peers;
  const Occupancy& occupancy;
  const Matches& matches;
};

// nullopt: it can run there.
std::optional<Rejection> check(const Query& query, const Node& node);

// Whether the attributes meet the constraints, as for the first instance of an app.
bool meets(std::span<const Constraint> constraints, const Attributes& attributes,
           const Matches& matches);

}  // namespace synod::services::placement
