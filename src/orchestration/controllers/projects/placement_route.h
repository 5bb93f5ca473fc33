// POST /synod/v1/projects/placement: gathers what the cluster has of a project, and plans it.
//
// Threads  Confined to `lane`; the plan itself is computed on `worker`.
// Memory   Borrows all that its sources name.
#pragma once

#include "orchestration/controllers/projects/controller.h"
#include "orchestration/operations/leader_route.h"
#include "platform/access/seal.h"
#include "platform/ports/network.h"

namespace synod::projects {

struct PlacementSources {
  ports::Lane& lane;
  ports::Lane& worker;
  ports::Network& network;
  ports::Tls tls;
  const services::core::Core& core;
  const ProjectController& projects;
  http::Handler routes;  // the scheduler's, for a caller who is known already
  std::function<std::optional<ports::HostPort>()> master;
  access::Voucher vouch;
};

void serve_placement(http::Router& router, const operations::FindLeader& find,
                     PlacementSources sources);

}  // namespace synod::projects
