// The agent notes the mount point below which each host path was written. A task does not start
// while that is not mounted. The note is on the node, so it also guards restarts without a master.
//
// Source  docs/formats/volumes.md.
#pragma once

#include <string>

#include "orchestration/containerizer/container.h"

namespace mesos::v1 {
class TaskInfo;
}

namespace synod::containerizer {

// Shell that calls `function` of mount_points.sh for each host path with the task's data.
std::string mount_point_lines(const char* function, const std::string& work_dir,
                              const ::mesos::v1::TaskInfo& task, const Container& container);

}  // namespace synod::containerizer
