// Why an instance cannot run on a node: the reason as a value, and the only code that words it.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "orchestration/services/placement/node.h"

namespace synod::services::placement {

struct WrongAgent {};
struct Unavailable {
  Availability availability = Availability::drained;
};
struct LostTaskMayRun {};
struct VolumesShared {};
struct CannotReserve {};
struct VolumesNotOffered {};
struct ConstraintUnmet {
  Constraint constraint;
};
struct Insufficient {
  std::string resource;
  Milli needed = 0;
  Milli available = 0;
  std::size_t passed = 0;  // resources of the request that sufficed before it
};
struct NoMatchingDisk {
  Volume volume;
};
struct PortUnavailable {
  std::uint32_t port = 0;
};
struct TooFewPorts {
  std::uint64_t needed = 0;
  std::uint64_t available = 0;
};

// In the order of the filters: a later one has passed more of them.
using Rejection = std::variant<WrongAgent, Unavailable, LostTaskMayRun, VolumesShared,
                               CannotReserve, VolumesNotOffered, ConstraintUnmet, Insufficient,
                               NoMatchingDisk, PortUnavailable, TooFewPorts>;

struct RejectedNode {
  std::string id;
  std::string name;
  Rejection rejection;
};

// Whether the node is suitable, and only too full.
bool is_lack_of_capacity(const Rejection& rejection);

// "not enough CPU, not enough memory": without nodes and amounts, so that it seldom changes.
std::string summarize(std::vector<RejectedNode> nodes);
// Whether the nodes are all that there are.
enum class Scope { cluster, some_nodes };
// With nodes and amounts. Those that passed most filters come first. Nodes other than the required
// one are left out; "" if that leaves none.
std::string describe(std::vector<RejectedNode> nodes, Scope scope = Scope::cluster);

// "a1, a2, a3 and 5 more"
std::string list_names(const std::vector<std::string>& names);

}  // namespace synod::services::placement
