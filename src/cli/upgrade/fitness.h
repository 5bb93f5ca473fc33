// Whether a cluster may be upgraded to this release: nothing in it is older than the previous one.
#pragma once

#include "server/session/session.h"

namespace synod::cli {

// Names the nodes that are older. It passes if the master cannot be asked.
Status check_node_releases(Session& session, const Target& target);

// Before any node installs a package, each runs `synod version` of that package's program
// (package/upgrade-node). That is all that an earlier release lets the new one do by then, so the
// command makes these checks there. False: it has printed why not. True also for any other caller.
bool staged_package_fits();

}  // namespace synod::cli
