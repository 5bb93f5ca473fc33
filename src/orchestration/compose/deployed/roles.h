// Swarm's `node.role`. Agents have no such attribute, so it becomes a list of host names.
#pragma once

#include <optional>
#include <string_view>

#include "orchestration/compose/placement.h"

namespace synod::compose {

// Of a constraint; nullopt unless it is on `node.role`, and names manager or worker.
std::optional<bool> wants_manager(std::string_view rule);

// Fills `managers`. Fails if no agent has a role, or if a service is tied to one that lacks it.
Status resolve_roles(const Project& project, const ClusterFacts& facts, Placement* placement);

}  // namespace synod::compose
