// Which apps could not start again as they are, once rights are on: for who rehearses them.
//
// Threads  Confined to its server's Lane.
#pragma once

#include <string>

#include "orchestration/rights/doors.h"
#include "orchestration/services/core/core.h"
#include "platform/http/router.h"

namespace synod::services {

// GET /synod/v1/rights/beyond. `user`: whom tasks run as that name nobody; folders where something
// runs when rights are switched on keep them.
void serve_beyond(http::Router& router, const core::Core& core, const rights::Doors& doors,
                  const std::string& user);

}  // namespace synod::services
