// What the catalog learns from outside the scheduler's core.
#pragma once

#include <optional>
#include <variant>
#include <vector>

#include "orchestration/volumes/volume.h"

namespace synod::volumes {

// All nodes that the master knows, each with whether it is reachable.
struct NodesSeen {
  std::map<std::string, bool> nodes;
  std::int64_t wall_ms = 0;
};
// The named and anonymous volumes on a node's disk. Unknown ones are adopted.
struct Listed {
  Node node;
  std::uint64_t as_of = 0;  // Catalog::revision() before the node was asked
  std::vector<Volume> found;
};
// By a record of an earlier release. Ignored if the catalog knows the volume on any node.
struct Expected {
  Volume volume;
};
// An operation has put the volume on its node. It takes over from the one on `from`.
struct Placed {
  Volume volume;
  std::string from = {};
  State left_as = State::set_aside;
  std::set<std::string> staying = {};  // users that keep the former one
};
struct Marked {
  Key key;
  std::optional<State> state;  // nullopt: it is gone
};
struct BackedUp {
  Key key;
  std::int64_t wall_ms = 0;
};
// No task starts on these volumes. Not stored: the next leader's operations lock again.
struct Locked {
  std::string operation;
  std::set<Key> keys;  // empty: released
};
struct OwnerDeleted {
  Owner owner;
};
// Where the users of a replicated volume run.
struct Replication {
  Node primary;
  Node standby;  // empty unless it can take over
  bool is_available = false;
  std::int64_t disk_mib = 0;      // of both copies; of volumes that share them, only one has it
  bool overrides_cordon = false;  // of the primary's node, for its apps

  friend bool operator==(const Replication&, const Replication&) = default;
};
// All of them, by namespace and name. Not stored: controllers/replication has the records.
using Replicated = std::map<std::pair<std::string, std::string>, Replication>;

using Change = std::variant<NodesSeen, Listed, Expected, Placed, Marked, BackedUp, Locked,
                            OwnerDeleted, Replicated>;

}  // namespace synod::volumes
