// What the removal of a node means for the replicated volumes.
#pragma once

#include "orchestration/controllers/replication/controller.h"

namespace synod::services::replicas {

// `apps`, `volumes`: those with a copy there, which need not be moved. `refusal`: why the node must
// stay. `unknown`: why that cannot be said yet. `switching`: what it has to wait for.
// `handover`: the part of that which is under way, and for which a drain waits too.
json::Value removal_view(const Controller& controller, const std::string& agent);

}  // namespace synod::services::replicas
