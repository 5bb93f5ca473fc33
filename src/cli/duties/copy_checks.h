// Whether a restore would leave an app or a job with data of two moments.
//
// Source  docs/decisions/4201-one-copy-for-apps-that-share-volumes.md.
#pragma once

#include <functional>

#include "cli/duties/backups_restore.h"
#include "cli/duties/stateful_apps.h"

namespace synod::cli {

// Borrows the snapshots, and keeps their order.
struct SnapshotIndex {
  explicit SnapshotIndex(const std::vector<Repository::Snapshot>& snapshots);

  bool is_in_copy(const std::string& name, const std::string& id) const {
    return by_copy.contains(id) && by_copy.at(id).contains(name);
  }

  std::multimap<std::string, const Repository::Snapshot*> by_app;
  std::map<std::string, std::set<std::string>> by_copy;  // apps
};

// Borrows all of its arguments.
class CopyChecks {
 public:
  using Snapshot = Repository::Snapshot;

  CopyChecks(Session& session, const Target& target, const RestoreChoice& choice,
             const SnapshotIndex& index, const StoredData& data,
             const std::function<void(const std::string&)>& say)
      : session_(session),
        target_(target),
        choice_(choice),
        index_(index),
        data_(data),
        say_(say) {}

  // It refuses, or only warns if that writer is stopped or the user has named the repository.
  // `together`: the apps that this copy restores. `agent`: whose volumes it replaces; empty: any's.
  Status check(const Snapshot& snapshot, const json::Value& manifest,
               const std::set<std::string>& together, const std::string& agent);
  // Of an operation that has only begun: it replaces the data of a global app only if that is
  // named.
  Status check_plan(const json::Value& operation);

 private:
  Status check_other_writers(const Snapshot& snapshot, const json::Value& manifest,
                             const std::set<std::string>& together, const std::string& agent);
  Result<std::string> left_with(const std::string& job, const std::string& agent,
                                const std::set<std::string>& restored);
  Status check_job_is_paused(const std::string& job, const Snapshot& snapshot,
                             const std::string& other);
  bool hides(const std::string& path, const Snapshot& snapshot) const;
  std::string way_to_restore_both(const Snapshot& snapshot, const std::string& other) const;

  Session& session_;
  const Target& target_;
  const RestoreChoice& choice_;
  const SnapshotIndex& index_;
  const StoredData& data_;
  const std::function<void(const std::string&)>& say_;
};

}  // namespace synod::cli
