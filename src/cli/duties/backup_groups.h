// Which apps one job copies, so that a restore can give all writers of a volume the same moment.
//
// Source  docs/decisions/4201-one-copy-for-apps-that-share-volumes.md.
// Purity  Functions of their arguments.
#pragma once

#include <vector>

#include "cli/duties/stateful_apps.h"

namespace synod::cli {

struct BackupGroups {
  using Names = std::vector<std::string>;  // that of the job first

  // Each of several apps, in the parts that are saved by themselves if the joint copy fails: what
  // shares volumes within one namespace.
  std::vector<std::vector<Names>> groups;
  std::map<std::string, std::string> apart;  // why an app is not copied with its sharers
};

// `apps`: definitions by name. `with_job`: those of them that are not saved as a part of another.
BackupGroups find_backup_groups(const std::map<std::string, AppVolumes>& owners,
                                const std::map<std::string, json::Value>& apps,
                                const std::set<std::string>& with_job);
// Whether its instances on some node cannot stop together.
bool must_keep_running(const AppVolumes& volumes, const json::Value& app);

}  // namespace synod::cli
