// Asks the node controller to drain or remove a node, and shows how that proceeds.
#pragma once

#include <string>

#include "cli/client/waiting.h"
#include "server/session/session.h"

namespace synod::cli {

// GET /synod/v1/nodes. Null if the masters do not answer, or the caller may not see it.
json::Value read_node_controller(Session& session, const Target& target);

// What a drain does not move off the agent, one line each.
void print_what_stays(Session& session, const Target& target, const json::Value& agent);

struct RemovalFlags {
  bool now = false;
  bool lose_data = false;
  bool detach = false;
  std::string auth;
  Duration limit;
};

// `synod node remove`; the exit code.
int remove_node(Session& session, const Target& target, const RemovalFlags& flags,
                const std::string& which);

}  // namespace synod::cli
