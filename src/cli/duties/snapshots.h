// The order of the backups in a repository, and which of them have expired. The cluster's counter
// decides both, because any node's clock may be wrong.
//
// Source  docs/formats/backup-repository.md.
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "platform/base/result.h"

namespace synod::cli {

struct BackupSnapshot {
  std::string id;
  std::string time;      // "2026-11-22T21:05:00", in UTC, by the clock of its node
  std::string app;       // empty: it is of the cluster
  std::string instance;  // a number; "all" of them; or one that stands for "any"
  std::vector<std::string> members = {};
  std::int64_t number = 0;  // of its run; 0: a release up to 0.8.0 has made it

  // What a user types: its number, or else the beginning of its id.
  std::string name() const;
  // The rest of the name of the member that begins so; empty: there is none.
  std::string member_after(std::string_view prefix) const;
};
using BackupSnapshots = std::vector<BackupSnapshot>;

// The other functions take them in this order. `places`: the last that a run has saved.
void sort_newest_first(BackupSnapshots* snapshots, std::string_view places = "");
// A line for each that has no number, with its id and the run that it follows.
std::string places_of_unnumbered(const BackupSnapshots& snapshots);
// Without those that are later than the backup of that name.
Result<BackupSnapshots> snapshots_up_to(BackupSnapshots snapshots, const std::string& name);
// The ids of those that are more than `keep_s` older than their instance's newest, except for its
// newest three. The time between two backups counts for at most two intervals.
std::vector<std::string> expired_snapshots(const BackupSnapshots& snapshots, std::int64_t keep_s,
                                           std::int64_t every_s);

}  // namespace synod::cli
