// The volumes of a Compose project on the agents.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/projects/project.h"
#include "orchestration/compose/translate.h"
#include "orchestration/compose/volume_names.h"
#include "server/session/cluster_view.h"

namespace synod::cli {

// The named volumes that the caller may see.
std::vector<compose::HeldVolume> list_held_volumes(Session& session, const Target& target);

// The anonymous volumes that a service leaves behind when it fails over, each with that
// service. None is found unless the caller may list volumes.
std::map<std::string, std::string> unreplicated_volumes(Session& session, const Target& target,
                                                        const OpenProject& open,
                                                        const compose::Translation& translation);

}  // namespace synod::cli
