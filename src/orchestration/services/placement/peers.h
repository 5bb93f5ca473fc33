// Where the other instances of an app are: what constraints and spreading are judged by.
//
// Purity  Plain values; same calls, same answers.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "orchestration/services/placement/node.h"

namespace synod::services::placement {

struct Peers {
  // Of the version that is being placed.
  std::vector<Spread> by_constraint;  // one for each constraint of the request
  Spread by_zone;
  Spread by_agent;
  // Of other versions, which are on their way out.
  Spread outdated_by_agent;

  void count_attributes(std::span<const Constraint> constraints, const Attributes& attributes);
  void add(std::span<const Constraint> constraints, const Node& node);
  // Precondition: it was added.
  void remove(std::span<const Constraint> constraints, const Node& node);
};

// 0 if it is not there.
std::uint32_t count_in(const Spread& spread, const std::string& value);

}  // namespace synod::services::placement
