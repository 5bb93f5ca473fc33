// /synod/v1/projects.
//
// Format  docs/formats/projects.md.
#pragma once

#include "orchestration/controllers/projects/controller.h"
#include "orchestration/operations/leader_route.h"

namespace synod::projects {

// Whether a quota bounds what this caller stores at a path.
using HasBudget = std::function<bool(const access::Pass&, const std::string& path)>;

// `store_trouble`: why nothing can be stored, or "". All arguments outlive the router.
void serve_projects(http::Router& router, const operations::FindLeader& find,
                    ProjectController& controller, ports::Lane& lane,
                    const std::string& store_trouble, const HasBudget& has_budget);

}  // namespace synod::projects
