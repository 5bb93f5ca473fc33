// /synod/v1/applies.
//
// Format  docs/formats/applies.md.
#pragma once

#include "orchestration/controllers/apply/controller.h"
#include "orchestration/operations/leader_route.h"

namespace synod::applies {

// `store_trouble`: why nothing can be stored, or "". All arguments outlive the router.
void serve_applies(http::Router& router, const operations::FindLeader& find,
                   ApplyController& controller, ports::Lane& lane,
                   const std::string& store_trouble);

}  // namespace synod::applies
