// The objects of the content store in the repository of scheduled backups. Each is saved once.
//
// Format   docs/formats/backup-repository.md.
// Threads  The main thread only: calls block.
// Memory   One index and one chunk.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "cli/duties/backups_restore.h"

namespace synod::cli {

struct SavedContent {
  Repository::Words marks;                      // for the cluster's snapshot
  std::map<std::string, std::string> problems;  // by the path of a namespace
};
// Saves what none of the `snapshots` has. No failure holds up the cluster's backup.
SavedContent save_content(Session& session, const Target& target, Repository& repository,
                          const std::vector<Repository::Snapshot>& snapshots);

// The objects of the chosen namespaces that apps name, and that no node has.
Status restore_content(Session& session, const Target& target, const OpenRepository& source,
                       const RestoreChoice& choice,
                       const std::function<void(const std::string&)>& say);

Status verify_content(Repository& repository, const Repository::Snapshot& of_cluster);

}  // namespace synod::cli
