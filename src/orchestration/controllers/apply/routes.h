// /synod/v1/applies.
//
// Format  docs/formats/applies.md.
#pragma once

#include "orchestration/controllers/apply/controller.h"
#include "orchestration/operations/leader_route.h"

namespace synod::applies {

// Whether a quota bounds what this caller stores at a path.
using HasBudget = std::function<bool(const access::Pass&, const std::string& path)>;

// `store_trouble`: why nothing can be stored, or "". All arguments outlive the router.
void serve_applies(http::Router& router, const operations::FindLeader& find,
                   ApplyController& controller, ports::Lane& lane, const std::string& store_trouble,
                   const HasBudget& has_budget);

}  // namespace synod::applies
