// The verbs of `synod backups` that read the repository, on the user's machine or on a node.
#pragma once

#include <string>
#include <vector>

#include "cli/data/volume_restore.h"
#include "cli/duties/repository.h"

namespace synod::cli {

struct RestoreChoice {
  TargetOptions target;
  std::string before;  // the beginning of a time in UTC; empty: the newest
  std::string backup;  // likewise, by its name
  std::string ip;
  std::vector<std::string> apps;  // or projects, or namespaces; empty: all
  RestoreOptions options;
  bool is_restricted = false;  // a node does it for a user who is no administrator
  bool is_unattended = false;  // after a cluster's restore, so nobody has given up a silent node

  bool includes(std::string_view name) const;
};

struct OpenRepository {
  std::unique_ptr<Repository> repository;
  std::vector<Repository::Snapshot> snapshots;  // the newest first
};

Status check_choice(const RestoreChoice& choice);
// `access` and `staging`: as for Repository::open.
Result<OpenRepository> open_repository(Session& session, const json::Value& access,
                                       const std::string& staging, const RestoreChoice& choice);
json::Value list_backups(const OpenRepository& source, const RestoreChoice& choice);
// Reads the newest backup of each instance. In `apps`, by path, what is wrong with it; "/" is the
// cluster.
Result<json::Value> verify_backups(Session& session, const OpenRepository& source);
// `name`: APP or APP.N.
Status download_backup(Session& session, const OpenRepository& source, const std::string& name,
                       const std::string& file);
Status restore_cluster_from(Session& session, const OpenRepository& source,
                            const RestoreChoice& choice);

}  // namespace synod::cli
