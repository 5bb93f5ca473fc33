// The records of a restored or recovered cluster may lack volumes that its nodes have. So no task
// creates a named volume, or uses a copy that may be stale, while such a node is awaited.
//
// Source  docs/backup.md.
#pragma once

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// Stands for any node that has not joined again, until an administrator says that none will.
inline constexpr char any_absent_node[] = "";

// By the nodes' names.
struct AwaitedNodes {
  std::set<std::string> for_new_volumes;
  std::set<std::string> for_known_volumes;  // of which they may have a newer copy

  friend bool operator==(const AwaitedNodes&, const AwaitedNodes&) = default;
};

// It replaces the earlier ones.
volumes::Change await_nodes(const AwaitedNodes& nodes);
AwaitedNodes awaited_nodes(const Core& core);

// Why a new instance of the app must not start before these nodes have answered; empty if it may.
std::string why_awaits(const std::set<std::string>& nodes, const Core& core, const App& app);
// The same for an instance that waits, and the awaited nodes.
std::string why_awaits_nodes(const Core& core, const Core::Entry& entry, const Instance& instance);

}  // namespace synod::services::core
