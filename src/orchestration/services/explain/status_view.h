// The status of apps, instances and deployments as JSON. The core decides all of it.
//
// Format   docs/formats/status.md.
// Threads  plain functions.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/explain/views_why.h"
#include "platform/json/value.h"

namespace synod::services {

json::Value app_status_view(const core::Core::Entry& entry, const Surroundings& around);
// The app's part in its newest deployment; null if none is known.
json::Value last_deployment_view(const core::Core::Entry& entry, const Surroundings& around);
// The app's part in that deployment, without what the master knows; null if it has none.
json::Value deployment_part_view(const core::Core::Entry& entry, const std::string& id);
// Add members to the row of an instance, and of a version.
void add_instance_status(const core::Core::Entry& entry, const core::Instance& instance,
                         json::Value* row);
void add_version_mark(const core::VersionMark* mark, json::Value* row);

// With `paused` for one that runs and is on hold.
core::DeploymentState shown_state(const core::Core::Entry& entry,
                                  const core::AppDeployment& deployment);

struct DeploymentQuery {
  std::string id;   // "": any
  std::string app;  // only deployments that have it; "": any
  // Apps that the caller may not see are left out, as if the deployment did not have them.
  std::function<bool(const std::string& app)> sees;
};
// The newest first, at most 100.
std::vector<json::Value> deployment_views(const core::Core& core, const DeploymentQuery& query,
                                          const Surroundings& around);

}  // namespace synod::services
