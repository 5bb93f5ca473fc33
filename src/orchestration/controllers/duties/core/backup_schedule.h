// When the next backup runs, and on which node.
//
// Invariants  B1 One run is ordered at a time.
//             B2 A time of success is recorded only once the data is in the repository.
//             B3 A retry leaves out the apps that are saved already, so they are not suspended
//             again.
//             B4 Nothing is saved with a new setting until every working node has opened the same
//                repository with it.
// Purity      Functions of their arguments.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "platform/base/instant.h"

namespace synod::duties {

struct BackupItem {
  WallTime saved_at = {};    // when its last good run began
  std::string problem = {};  // of its last run
};

struct BackupSchedule {
  bool is_enabled = false;
  bool is_requested = false;
  bool is_running = false;
  Duration every = Duration::seconds(86'400);
  std::int64_t runs = 0;
  std::int64_t failures = 0;  // since the cycle began
  std::string host = {};      // of the last run
  WallTime cycle_at = {};     // when the last run began that was no retry
  WallTime run_at = {};       // when the last run began or, once it is over, ended
  BackupItem cluster = {};
  std::map<std::string, BackupItem> apps = {};
  std::string retention_problem = {};
  bool is_untried = false;                 // the repository or its credentials are new
  std::vector<std::string> to_check = {};  // hosts that open the repository before this run
  std::string repository_id = {};          // that the first of them has found
  std::map<std::string, std::string> node_problems = {};  // by host, until it succeeds

  const std::string& active_host() const { return to_check.empty() ? host : to_check.front(); }
  // A node that checks and then saves must tell the two orders apart.
  std::int64_t order_number() const { return to_check.empty() ? runs : -runs; }
  // A repository that then is missing is an error, and not made anew.
  bool has_repository() const { return cluster.saved_at != WallTime(); }
};

struct BackupOutcome {
  std::string problem;                           // of the cluster's backup; no app was tried then
  std::map<std::string, std::string> apps = {};  // each one's problem
  std::string retention_problem = {};
  std::set<std::string> resumed = {};  // apps with a copy from an earlier run of the cycle
  std::string repository_id = {};      // of a check
};

// A working control plane node that reports.
struct BackupNode {
  bool has_restic = false;
  bool has_super = false;  // the password that opens the cluster's backup
  bool can_check = false;  // since 0.8.0
};

struct BackupView {
  WallTime now;
  std::map<std::string, BackupNode> nodes;    // by host
  std::optional<BackupOutcome> outcome = {};  // of the current run
  Duration waited = {};  // for a word from its node, or else for any node that can run one
};

BackupSchedule advance_schedule(BackupSchedule schedule, const BackupView& view);
// The schedule of the previous setting, after the check of a new one has `failed`.
BackupSchedule resumed_schedule(BackupSchedule previous, const BackupSchedule& failed);
// Empty if no node can make the next backup.
std::string next_host(const BackupSchedule& schedule, const BackupView& view);
std::vector<std::string> skipped_apps(const BackupSchedule& schedule);
WallTime next_run_at(const BackupSchedule& schedule);
// Its failure, or that it is late; empty if all is well.
std::string problem_of(const BackupSchedule& schedule, const BackupItem& item, WallTime now);

}  // namespace synod::duties
