// Persistent volumes: where an agent keeps them, and how the tasks that hold them see them.
//
// Source  Mesos 1.11: docs/persistent-volume.md; in a plain sandbox a link, in a container a mount.
#pragma once

#include <string>
#include <vector>

#include "orchestration/resources/resources.h"
#include "platform/base/result.h"

namespace synod::containerizer {

struct Mount;
struct Plan;

// A persistent volume, and the path below a sandbox at which its holder sees it.
struct VolumePath {
  std::string path;
  std::string directory;
};

std::vector<VolumePath> volume_paths(const std::string& work_dir,
                                     const resources::Resources& resources);

// A mount whose source is a path below that sandbox, as the mounts that give the same view: as in
// Mesos, a path that leads into a volume is the volume's, and one above a volume shows it too.
std::vector<Mount> through_volumes(const std::vector<VolumePath>& volumes, const Mount& mount);

// Whether the sandbox of a plain task can show a folder by that name.
Status check_plain(const std::string& path);

// The folder of the volume: ROOT/persistent/ROLE/ID, with the work directory as root unless its
// disk has another. Precondition: resource.is_persistent_volume().
std::string kept_directory(const std::string& work_dir, const resources::Resource& resource);

// Those of all volumes in the bag, in its order.
std::vector<std::string> kept_directories(const std::string& work_dir,
                                          const resources::Resources& resources);

// Where what is in the folder goes before it is removed: beside all volumes of its root.
std::string leaving_directory(const std::string& kept);

// Adds the volumes among the resources to the plan of whoever holds them. Error: invalid_argument
// for a path at which the sandbox cannot show one.
Status add_kept_volumes(const std::string& work_dir, const resources::Resources& resources,
                        Plan& plan);
// The same to the sandbox `parent`, where all tasks of a group find them.
Status add_shared_volumes(const std::string& work_dir, const std::string& parent,
                          const resources::Resources& resources, Plan& plan);

}  // namespace synod::containerizer
