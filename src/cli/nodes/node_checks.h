// What must hold on a machine before it joins a secure cluster.
#pragma once

#include <string>

#include "server/node/node_file.h"
#include "server/session/session.h"

namespace synod::cli {

// For a machine without a node file: it belongs to no cluster that was set up in another way.
Status check_not_joined(ports::Disk& disk, const NodePaths& paths);

Status check_own_address(Session& session, const std::string& host);

// The range that this machine has joined with; empty if none.
std::string own_overlay(ports::Disk& disk, const NodePaths& paths);
// Whether the agent at `host` can use this range; an empty one is none.
Status check_overlay(Session& session, const std::string& range, const std::string& host);
// The first usual range that is free here; empty if the machine can have no overlay.
std::string usual_overlay(Session& session, const std::string& host);

}  // namespace synod::cli
