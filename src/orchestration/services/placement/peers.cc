#include "orchestration/services/placement/peers.h"

namespace synod::services::placement {
namespace {

// Constraints take a value that is listed for one that is in use.
void count_down(const std::string& value, Spread* spread) {
  if (const auto found = spread->find(value); found != spread->end() && --found->second == 0) {
    spread->erase(found);
  }
}

}  // namespace

void Peers::count_attributes(std::span<const Constraint> constraints,
                             const Attributes& attributes) {
  by_constraint.resize(constraints.size());
  for (std::size_t i = 0; i < constraints.size(); ++i) {
    if (const auto value = attributes.find(constraints[i].field); value != attributes.end()) {
      ++by_constraint[i][value->second];
    }
  }
}

void Peers::add(std::span<const Constraint> constraints, const Node& node) {
  count_attributes(constraints, *node.attributes);
  ++by_zone[node.zone()];
  ++by_agent[node.id];
}

void Peers::remove(std::span<const Constraint> constraints, const Node& node) {
  for (std::size_t i = 0; i < constraints.size(); ++i) {
    const auto value = node.attributes->find(constraints[i].field);
    if (value != node.attributes->end()) {
      count_down(value->second, &by_constraint.at(i));
    }
  }
  count_down(node.zone(), &by_zone);
  count_down(node.id, &by_agent);
}

std::uint32_t count_in(const Spread& spread, const std::string& value) {
  const auto found = spread.find(value);
  return found == spread.end() ? 0 : found->second;
}

}  // namespace synod::services::placement
