// Docker mounts the file of a config or secret, so a restarted container sees an edit of it.
#pragma once

#include "cli/compose/verb.h"

namespace synod::cli {

// Stores the service's edited secrets, and returns the fields of its app that change with these and
// with its configs; none if nothing was edited. Other edits of the Compose file are left to `up`.
Result<json::Value> refresh_mounted_files(Session& session, const DeployedProject& project,
                                          const DeployedService& service);

}  // namespace synod::cli
