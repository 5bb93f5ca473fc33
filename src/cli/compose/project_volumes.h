// The volumes of a Compose project on the agents: finding them, and `down --volumes`.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cli/client/cluster_view.h"
#include "cli/compose/project.h"
#include "orchestration/compose/volume_names.h"

namespace synod::cli {

// Needs permissions on the whole cluster.
Result<std::vector<compose::HeldVolume>> volumes_held_by(Session& session, const ClusterView& view,
                                                         const std::string& agent_id);

// The services that keep data in a VOLUME of their image, although nothing ties them to its agent.
// Only agents know these volumes, so none is found unless the caller may list them.
std::set<std::string> untied_services_with_data(Session& session, const Target& target,
                                                const OpenProject& open,
                                                const compose::Placement& placement);

// `deployed` are the cluster's apps from before the project's were deleted, and `services` the
// last parts of the IDs whose anonymous volumes go too.
Status remove_volumes(Session& session, const Target& target, OpenProject open,
                      json::Value::Array deployed, const std::set<std::string>& services);

}  // namespace synod::cli
