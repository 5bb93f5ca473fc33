// The objects that the app scheduler stores, each with its references and conditions.
//
// Format   docs/conditions.md.
// Threads  Confined to its Lane.
// Memory   Borrows all of its sources.
#pragma once

#include <string_view>
#include <vector>

#include "orchestration/conditions/condition.h"
#include "orchestration/controllers/apply/controller.h"
#include "orchestration/controllers/certificates/controller.h"
#include "orchestration/controllers/ensembles/ensemble_controller.h"
#include "orchestration/controllers/projects/controller.h"
#include "orchestration/controllers/replication/api.h"
#include "orchestration/controllers/routes/registry.h"
#include "orchestration/operations/leader_route.h"
#include "orchestration/services/jobs/core.h"
#include "orchestration/services/port_failures.h"

namespace synod::services {

struct Inventory {
  const core::Core& apps;
  const jobs::Core& jobs;
  const routes::Registry& routes;
  const certificates::Controller& certificates;
  const EnsembleController& ensembles;
  const projects::ProjectController& projects;
  const applies::ApplyController& applies;
  const replicas::Controller& replicated;
  const PortFailures& ports;

  // Except those of apps, which the master derives from their status.
  conditions::Conditions conditions() const;
  // By the name of an app, what refers to it: "an HTTPRoute". Apps do not count: they may be
  // removed together.
  std::map<std::string, std::string> referrers_of_apps() const;
  // For the master, which adds its own kinds and judges who may see what.
  void serve(http::Router& router, const operations::FindLeader& leader) const;
};

}  // namespace synod::services
