// Which bind mounts of a project an operation copies. The agent does that as root, so a team gets
// only what its containers own.
#pragma once

#include <functional>
#include <string>

#include "orchestration/controllers/volumes/app_volumes.h"
#include "platform/access/pass.h"

namespace synod::services::volume_ops {

// Of a service: host paths outside its project's directory that are copied too, "/a,/b".
inline constexpr char backup_paths_label[] = "backup.paths";

// Whether the path lies in the directory of a project of that group.
using IsInProject = std::function<bool(const std::string& group, const std::string& path)>;

struct DirectoryRule {
  bool is_allowed = false;
  bool is_default = false;   // it is copied without being asked for
  bool may_replace = false;  // else it is only created where it is missing
  std::string within = {};   // no link is followed below this
};

DirectoryRule rule_for(const core::Core& core, const access::Pass& pass, bool is_administrator,
                       const IsInProject& is_in_project, const AppVolume& volume);

}  // namespace synod::services::volume_ops
