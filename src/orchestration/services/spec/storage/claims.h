// The scheduler's only reader of an app's mounts.
#pragma once

#include <string>
#include <vector>

#include "orchestration/services/core/types.h"

namespace synod::services {

// By its container and labels, each name once. Sandbox paths and tmpfs are no claims.
std::vector<volumes::Claim> claims_of(const core::App& app);

// The kernel modules that its network volumes need: "cifs,nfs".
std::string share_modules_of(const core::App& app);

}  // namespace synod::services
