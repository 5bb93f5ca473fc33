// Removes a secret unless an app or a job uses it, which only the app scheduler knows.
#pragma once

#include <memory>

#include "orchestration/rights/keeper.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/jobs/core.h"
#include "platform/http/router.h"

namespace synod::projects {

// `router` is that of stored operations, and not served. All arguments outlive it.
void serve_secret_removal(http::Router& router, const services::core::Core& apps,
                          const services::jobs::Core& jobs,
                          const std::unique_ptr<rights::Keeper>& keeper);

}  // namespace synod::projects
