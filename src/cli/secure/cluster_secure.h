// `synod cluster secure`.
#pragma once

#include "server/session/session.h"

namespace synod::cli {

// Without `yes` it only checks. Returns the exit code.
int secure_cluster(const TargetOptions& options, bool yes);

}  // namespace synod::cli
