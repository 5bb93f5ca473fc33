// `synod leave` on a node that follows the node controller: it asks for its own removal.
#pragma once

#include "server/node/node_file.h"
#include "server/session/session.h"

namespace synod::cli {

// The exit code.
int leave_managed_cluster(Session& session, const NodePaths& paths, bool now, bool lose_data);

}  // namespace synod::cli
