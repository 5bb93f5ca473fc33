// How the snapshots that were chosen for a group become the requests and the data of its operation.
//
// Source   docs/formats/backup-repository.md.
// Threads  The main thread only.
#pragma once

#include "cli/duties/backups_restore.h"
#include "cli/duties/stateful_apps.h"
#include "orchestration/controllers/volumes/core/restore_choice.h"

namespace synod::cli {

struct RestoreSetting {
  Session& session;
  const Target& target;
  const RestoreChoice& choice;
  Repository& repository;
  const Restores::Say& say;
  BackupSnapshots snapshots = {};  // as the question's backups
  StoredData data = {};
  std::map<std::string, json::Value> apps = {};  // definitions, by name

  // Null for a pod, or for what is no app.
  json::Value app(const std::string& name) const {
    return apps.contains(name) ? apps.at(name) : json::Value();
  }
};

// Precondition: none is of the cluster.
std::vector<services::volume_ops::SavedInstance> saved_instances(const BackupSnapshots& snapshots);
// Those of apps that a restore would use.
BackupSnapshots without_partial_copies(BackupSnapshots snapshots);
// Borrows the setting.
Result<RestoreWork> work_for(const RestoreSetting& setting,
                             const services::volume_ops::RestoredGroup& group);

}  // namespace synod::cli
