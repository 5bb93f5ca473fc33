// /synod/v1/projects.
//
// Format  docs/formats/projects.md.
#pragma once

#include "orchestration/controllers/projects/controller.h"
#include "orchestration/operations/leader_route.h"

namespace synod::projects {

// `store_trouble`: why nothing can be stored, or "". All arguments outlive the router.
void serve_projects(http::Router& router, const operations::FindLeader& find,
                    ProjectController& controller, ports::Lane& lane,
                    const std::string& store_trouble);

}  // namespace synod::projects
