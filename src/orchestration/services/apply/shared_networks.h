// Who is on a network can take names on it, and is routed to by its proxies. So a group joins one
// only if the caller may change the other groups there.
#pragma once

#include <optional>
#include <string>

#include "orchestration/services/core/core.h"
#include "platform/access/pass.h"

namespace synod::services {

std::optional<std::string> why_not_these_networks(const access::Pass& pass, const core::Core& core,
                                                  const core::Deploy& change);

}  // namespace synod::services
