// The records of a restored or recovered cluster may lack volumes that its nodes have, or name a
// stale copy. So no task starts on local data while a node is awaited.
//
// Source  docs/backup.md.
#pragma once

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// Stands for any node that has not joined again, until an administrator says that none will.
inline constexpr char any_absent_node[] = "";

// By the nodes' names. They replace the earlier ones.
volumes::Change await_nodes(const std::set<std::string>& nodes);
std::set<std::string> awaited_nodes(const Core& core);
// By a copy on a node that has not returned: the node that has a newer one.
volumes::Change note_newer_copies(const std::map<volumes::Key, volumes::Node>& nodes);
// Its name; empty if there is none.
std::string node_with_newer_copy(const Core& core, const volumes::Key& key);
std::string node_with_newer_copy(const Core& core, const App& app, const Instance& instance);

// Whether some other node may have the data that it is to use.
bool has_local_data(const Core& core, const App& app);

// Why a new instance of the app must not start yet; empty if it may.
std::string why_awaits_nodes(const Core& core, const App& app);
// The same for an instance that waits.
std::string why_awaits_nodes(const Core& core, const Core::Entry& entry, const Instance& instance);

}  // namespace synod::services::core
