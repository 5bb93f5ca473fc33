#include "orchestration/controllers/volumes/directories.h"

#include <algorithm>

#include "orchestration/containerizer/confinement.h"
#include "orchestration/services/core/names.h"
#include "platform/access/limits.h"
#include "platform/access/owned_paths.h"
#include "platform/base/text/strings.h"

namespace synod::services::volume_ops {

DirectoryRule rule_for(const core::Core& core, const access::Pass& pass, bool is_administrator,
                       const IsInProject& is_in_project, const AppVolume& volume) {
  const std::string app = volumes::app_of(volume.mounted_by);
  const std::string& path = volume.name;
  if (app.empty() || path == "/" || access::place_of_app(path) != path) {
    return {};
  }
  DirectoryRule rule{true, is_in_project("/" + core::group_of(app), path), true, path};
  if (const auto entry = core.apps().find(app);
      entry != core.apps().end() && entry->second.app.labels.contains(backup_paths_label)) {
    const auto asked = text::split_trimmed(entry->second.app.labels.at(backup_paths_label), ',');
    rule.is_default |= std::ranges::contains(asked, path, access::place_of_app);
  }
  if (const auto limits = pass.walls_at("/" + app)) {
    const std::vector<std::string> paths = is_administrator || limits->root
                                               ? limits->host_paths
                                               : access::owned_paths(limits->host_paths);
    rule.may_replace = access::covers(paths, path, false);
    rule.is_allowed = rule.may_replace || (is_administrator && access::covers(paths, path, true));
    rule.within = containerizer::allowed_directory(limits->host_paths, path, true);
  }
  return rule;
}

}  // namespace synod::services::volume_ops
