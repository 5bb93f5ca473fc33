// /synod/v1/routes, and the routes' part of plan, apply and prune.
#pragma once

#include <functional>
#include <string>

#include "orchestration/controllers/routes/registry.h"
#include "orchestration/operations/leader_route.h"

namespace synod::routes {

// Why the route cannot have one of its hosts; empty if it can.
using HostConflict = std::function<std::string(const access::Pass&, const routing::HttpRoute&)>;

// Borrows the registry.
void serve_routes(http::Router& router, const operations::FindLeader& leader, Registry& registry,
                  HostConflict conflict);

}  // namespace synod::routes
