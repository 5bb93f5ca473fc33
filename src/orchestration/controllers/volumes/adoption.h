// Records for the catalog, from the agents' listings and from what 0.7.0 stored.
//
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/volumes/app_volumes.h"
#include "orchestration/controllers/volumes/core/operation.h"

namespace synod::services::volume_ops {

// Reads the owner from the agent's records, and an anonymous volume's instance from its name.
volumes::Volume adopted(const StoredVolume& stored);
// Removes the `project_volumes` of 0.7.0 from the records.
std::vector<volumes::Change> take_project_volumes(Records& records);

}  // namespace synod::services::volume_ops
