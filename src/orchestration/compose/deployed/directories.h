// Keeps services with the data in their bind mounts.
//
// Source  docs/decisions/volumes.md.
#pragma once

#include <string>

#include "orchestration/compose/placement.h"
#include "platform/json/value.h"

namespace synod::compose {

// The first host path with data that the service writes to; "" if it has none of its own.
std::string written_directory(const Project& project, const Node& service);
// Whether an app of /v2/apps has one.
bool writes_to_directories(const json::Value& app);

// Starts a stack's single writers where they ran before, and fills `left_behind`.
void follow_directories(const Project& project, bool is_stack, const ClusterFacts& facts,
                        Placement* placement);

}  // namespace synod::compose
