// Apps with replicated volumes run where the primary copy is.
//
// Source  docs/replicated-volumes.md.
#pragma once

#include "orchestration/services/core/core.h"

namespace synod::services::core {

inline constexpr char replicas_label[] = "synod.storage.replicas";
inline constexpr char replica_size_label[] = "synod.storage.size";  // MiB

bool asks_for_replicas(const App& app);
std::string volume_namespace_of(const App& app);
std::set<std::string> named_volumes_of(const App& app);
// Those with data, in the app's namespace.
volumes::Catalog::Found live_copies(const Core& core, const App& app, const std::string& name);
// Why it could not follow its named volumes to another node; empty if it can.
std::string why_not_replicable(const App& app);

// nullptr if none of its volumes is replicated.
const volumes::Replication* replication_of(const Core& core, const App& app);
// The same, or that of an app with which it is colocated.
const volumes::Replication* replication_followed(const Core& core, const App& app);
// It, or an app with which it is colocated, has replicated volumes or asks for them.
bool fails_over_with_replicas(const Core& core, const App& app);
// Those that it must share its node with, and itself; empty if it is not colocated.
std::vector<const Core::Entry*> colocated_apps(const Core& core, const App& app);
// The cordoned agents that the master is to offer.
std::set<std::string> cordon_exceptions(const Core& core);
// Its volumes are not ready for a task.
bool awaits_replicas(const Core& core, const App& app);

// Adds their copies to what their namespaces want; with the factor -1, it subtracts them.
void count_replicas(const volumes::Replicated& all, int factor, Quotas* quotas);
// What that adds to the folder's disk, in thousandths.
std::int64_t disk_of_replicas(const Core& core, const std::string& folder);

}  // namespace synod::services::core
