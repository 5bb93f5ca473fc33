// How apps leave an agent: for `synod drain`, and for a machine that leaves its cluster.
#pragma once

#include <set>
#include <string>

#include "cli/client/waiting.h"
#include "platform/json/value.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {

// Also of an unreachable one.
std::string address_of_agent(const json::Value& agent);

// By name, id, host or address; a name that several have is no name.
Result<json::Value> find_agent(const ClusterView& view, const std::string& which);

}  // namespace synod::cli
