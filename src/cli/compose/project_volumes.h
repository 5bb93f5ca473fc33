// The volumes of a Compose project on the agents: finding them, and `down --volumes`.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/compose/project.h"
#include "orchestration/compose/volume_names.h"
#include "server/session/cluster_view.h"

namespace synod::cli {

// The named volumes that the caller may see.
struct HeldVolumes {
  std::vector<compose::HeldVolume> held;
  std::vector<compose::HeldVolume> absent;         // recorded for agents that did not list theirs
  std::map<std::string, std::string> agent_names;  // by id
  bool is_complete = false;  // all reachable agents have answered, and nothing is hidden
  Status listed;             // the last failure, if an agent did not list its volumes
};
HeldVolumes list_held_volumes(Session& session, const Target& target);

// The services that keep data in a VOLUME of their image, although nothing ties them to its agent.
// Only agents know these volumes, so none is found unless the caller may list them.
std::set<std::string> untied_services_with_data(Session& session, const Target& target,
                                                const OpenProject& open,
                                                const compose::Placement& placement);

// Fails if the caller may not remove a volume that would go with `apps`.
Status check_volume_removal(Session& session, const Target& target, OpenProject open,
                            const json::Value::Array& deployed, const json::Value::Array& apps,
                            const std::set<std::string>& services);

// `deployed` are the cluster's apps from before the project's were deleted, and `services` the
// last parts of the IDs whose anonymous volumes go too.
Status remove_volumes(Session& session, const Target& target, OpenProject open,
                      json::Value::Array deployed, const std::set<std::string>& services);

}  // namespace synod::cli
