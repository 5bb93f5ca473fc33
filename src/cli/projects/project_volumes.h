// The volumes of a Compose project on the agents.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/projects/project.h"
#include "orchestration/compose/volume_names.h"
#include "server/session/cluster_view.h"

namespace synod::cli {

// The named volumes that the caller may see.
std::vector<compose::HeldVolume> list_held_volumes(Session& session, const Target& target);

// The services that keep data in a VOLUME of their image, although nothing ties them to its agent.
// Only agents know these volumes, so none is found unless the caller may list them.
std::set<std::string> untied_services_with_data(Session& session, const Target& target,
                                                const OpenProject& open,
                                                const compose::Placement& placement);

}  // namespace synod::cli
