// `synod leave` on a node that follows the node controller: it asks for its own removal.
#pragma once

#include "cli/client/session.h"
#include "cli/controller/node_file.h"

namespace synod::cli {

// The exit code.
int leave_managed_cluster(Session& session, const NodePaths& paths, bool now, bool lose_data);

}  // namespace synod::cli
