// /synod/v1/operations. The app scheduler lists its own; the master adds these to those of nodes.
//
// Source  docs/formats/operations.md.
#pragma once

#include <vector>

#include "orchestration/operations/controller.h"
#include "orchestration/operations/leader_route.h"

namespace synod::operations {

inline constexpr char listing_route[] = "/synod/v1/operations";

// Those that the caller may see. `others`: another server's listing, or why there is none.
http::Response listing(const std::vector<Summary>& own, const Result<Bytes>& others,
                       const access::Pass& pass);

// The controllers outlive the router.
void serve_listing(http::Router& router, FindLeader find,
                   std::vector<const Controller*> controllers);

}  // namespace synod::operations
