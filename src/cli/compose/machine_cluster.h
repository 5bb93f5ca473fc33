// The one cluster that all Compose projects of a machine share, where it has no other.
#pragma once

#include "server/session/session.h"

namespace synod::cli {

// Starts it for root, unless the options, the environment or the package lead to another cluster.
// Precondition: there is no Session.
Status provide_machine_cluster(const TargetOptions& options);

}  // namespace synod::cli
