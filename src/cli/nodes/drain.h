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

// False also if no app scheduler answers.
bool has_app_with_minimum(Session& session, const Target& target, const json::Value& agent);

// Waits until others serve in place of what the apps run on the agent, which is expected to get no
// new tasks; says how many are left. `bound_apps` are not waited for. False if the waiting
// ended before. `now`: only for what apps need for their minAvailable.
bool let_apps_leave(Session& session, const Target& target, const json::Value& agent,
                    Waiting& waiting, const std::set<std::string>& bound_apps = {},
                    bool now = false);

}  // namespace synod::cli
