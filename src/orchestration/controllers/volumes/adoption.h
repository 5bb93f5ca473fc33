// Records for the catalog, from the agents' listings and from what 0.7.0 stored. Only this
// module reads a meaning from a volume's path or name.
//
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/volumes/app_volumes.h"
#include "orchestration/controllers/volumes/core/operation.h"

namespace synod::services::volume_ops {

// The volume of that name in a backup, if it is an anonymous one of the instance.
std::optional<AppVolume> adopted_anonymous(const std::string& name, const Mounter& mounter);
// The operations of 0.7.0 call anonymous volumes named.
void adopt_anonymous_parts(Records& records);

// Whether `stored` is the volume at that path, or has grown from that seed. A persistent one must
// also have that reservation, if one is given.
bool is_volume_at(const StoredVolume& stored, const std::string& path,
                  const std::string& reservation);

// Else it is persistent.
bool is_named(const StoredVolume& stored);

// Of a volume that no instance has.
struct Origin {
  std::string name;
  std::string former_name;  // before it was set aside
  std::string app;          // that had it as a persistent volume, and still exists
};
Origin origin_of(const core::Core& core, const StoredVolume& stored);

// Reads the owner from the agent's records, and an anonymous volume's instance from its name.
volumes::Volume adopted(const StoredVolume& stored);
// Removes the `project_volumes` of 0.7.0 from the records.
std::vector<volumes::Change> take_project_volumes(Records& records);

}  // namespace synod::services::volume_ops
