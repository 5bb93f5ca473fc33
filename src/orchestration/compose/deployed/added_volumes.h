// Where a deployed service runs once it mounts another named volume. A service that has had none
// follows the volume, with its anonymous ones. Named volumes move only by `synod volume move`.
//
// Source  docs/decisions/compose.md.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "orchestration/compose/placement.h"

namespace synod::compose {

// By named volume, the services that need one copy of it, each with its number of replicas.
using VolumeUsers = std::map<std::string, std::map<std::string, std::int64_t>>;

// Pins the services that follow a volume. Fails if a container would still get an empty copy.
Status follow_added_volumes(const VolumeUsers& users, bool is_stack, const ClusterFacts& facts,
                            Placement* placement);

// The `moves` of the services that get their first pin, for whatever reason.
std::map<std::string, Agent> moves_for(const Placement& placement, const ClusterFacts& facts);

}  // namespace synod::compose
