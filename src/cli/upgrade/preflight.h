// Whether a cluster may be upgraded to this release, and what that changes for it.
#pragma once

#include "server/session/session.h"

namespace synod::cli {

// Names the nodes that are older than the previous release. It passes if the master cannot be
// asked.
Status check_node_releases(Session& session, const Target& target);

// `synod cluster upgrade --check`, which changes nothing.
Status print_changed_defaults(Session& session, const Target& target);

// Before any node installs a package, each runs `synod version` of that package's program
// (package/upgrade-node). That is all that an earlier release lets the new one do by then, so the
// command runs the preflight there. False: it has printed why not. True also for any other caller.
bool staged_package_fits();

}  // namespace synod::cli
