// Which apps and jobs could not start again unchanged once access control is on.
//
// Threads  Confined to its server's Lane.
#pragma once

#include <string>

#include "orchestration/rights/doors.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/jobs/core.h"
#include "platform/http/router.h"

namespace synod::services {

// GET /synod/v1/rights/beyond. `user`: whom tasks run as that name nobody; the answer's
// `namespaces`, which have apps or jobs, are to keep that user.
void serve_beyond(http::Router& router, const core::Core& core, const jobs::Core& jobs,
                  const rights::Doors& doors, const std::string& user);

}  // namespace synod::services
