// When the next run begins, and on which node. A run saves the cluster and plans a job for each
// group of volumes (backup_jobs.h).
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
  std::string damage = {};   // that the last verification has found
  std::string changed = {};  // the files that have changed during its last backup
  bool is_joint = false;     // with another namespace, of which these texts may tell
};

struct BackupJob {
  enum class Kind : std::uint8_t { backup, prune, verify, list, restore };
  enum class State : std::uint8_t { queued, running, done };

  Kind kind = Kind::backup;
  std::string path = "/";
  std::vector<std::string> others = {};  // apps whose volumes it saves too
  bool suspends = false;
  Duration limit = Duration::seconds(86'400);
  std::string request = {};  // of a user, for the node
  std::string author = {};
  std::int64_t run = 0;
  std::int64_t attempt = 0;  // the schedule's failures before it
  WallTime cycle_at = {};
  State state = State::queued;
  WallTime since = {};  // in that state
  std::string host = {};
  std::string process = {};  // this and the next as in BackupNode
  std::string hostname = {};
  std::string problem = {};

  bool is_requested() const { return !request.empty(); }
};

struct BackupSchedule {
  bool is_enabled = false;
  bool is_requested = false;
  bool is_running = false;
  Duration every = Duration::seconds(86'400);
  std::int64_t runs = 0;      // numbers the backups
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
  std::map<std::int64_t, BackupJob> jobs = {};
  std::int64_t last_job = 0;
  std::map<std::string, WallTime> abandoned = {};  // by host name: when its lost jobs have ended
  std::map<std::string, std::string> unprotected = {};  // by path: the data that has no backup
  Duration verify_every = {};                           // 0: never
  WallTime verified_at = {};
  std::string verify_problem = {};

  const std::string& active_host() const { return to_check.empty() ? host : to_check.front(); }
  // A node that checks and then saves must tell the two orders apart.
  std::int64_t order_number() const { return to_check.empty() ? runs : -runs; }
  // A repository that then is missing is an error, and not made anew.
  bool has_repository() const { return cluster.saved_at != WallTime(); }
};

struct BackupOutcome {
  std::string problem;                           // of the cluster's backup; no app was tried then
  std::map<std::string, std::string> apps = {};  // of a verification: each one's damage
  std::set<std::string> resumed = {};  // apps with a copy from an earlier run of the cycle
  std::string repository_id = {};      // of a check
  std::optional<std::vector<BackupJob>> planned = {};  // of a run that has saved the cluster
  std::map<std::string, std::string> unprotected = {};
  std::string changed = {};  // as in BackupItem
  std::int64_t number = 0;   // of a run: above its own if the repository had later backups
  bool has_result = false;   // of a restore: it was not interrupted
  bool waits = false;        // of the restore that follows that of a cluster: for further nodes
};

// A working control plane node that reports.
struct BackupNode {
  bool has_restic = false;
  bool has_super = false;            // the super user's password
  std::string process = {};          // changes when its agent restarts
  std::string hostname = {};         // as in its locks
  std::set<std::int64_t> jobs = {};  // that it is running
};

struct BackupView {
  WallTime now;
  std::map<std::string, BackupNode> nodes;    // by host
  std::optional<BackupOutcome> outcome = {};  // of the current run
  Duration waited = {};  // for a word from its node, or else for any node that can run one
  std::map<std::int64_t, BackupOutcome> job_outcomes = {};
  std::map<std::string, Duration> silences = {};  // of the hosts of jobs
  Duration lease = Duration::seconds(30);         // a node without orders for so long ends its jobs
  std::optional<WallTime> cron_at = {};  // when the next cycle begins, in place of the interval
};

BackupSchedule advance_schedule(BackupSchedule schedule, const BackupView& view);
// The schedule of the previous setting, after the check of a new one has `failed`.
BackupSchedule resumed_schedule(BackupSchedule previous, const BackupSchedule& failed);
// Empty if no node can make the next backup.
std::string next_host(const BackupSchedule& schedule, const BackupView& view);
// Its failure, or that it is late; empty if all is well.
std::string problem_of(const BackupSchedule& schedule, const BackupItem& item, WallTime now,
                       const std::string& app = "");

}  // namespace synod::duties
