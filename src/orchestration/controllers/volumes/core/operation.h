// A volume operation as it is stored. A new leader continues from its step.
//
//   backup           stopping, copying (its client reads), resuming
//   import           uploading (its client writes), stopping, committing, resuming
//   restore          the same; after stopping, copying if its client writes znodes and keys
//   undo             a restore without uploading, which copies what another node has kept
//   move             stopping, copying, committing, cleaning, resuming
//   remove           stopping, cleaning, committing, resuming
//
// Invariants  W1 Nothing is replaced or deleted before all new data is flushed on its agent.
//             W2 An instance that was suspended for it is resumed, also after a failure or without
//                its client, unless only part of its volumes was replaced.
//             W3 A restore deletes nothing: what it replaces is set aside until it expires.
// Source      docs/formats/volumes.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "platform/base/result.h"

namespace synod::services::volume_ops {

enum class Kind : std::uint8_t { backup, restore, import, move, remove };
enum class Step : std::uint8_t {
  uploading,
  stopping,
  copying,
  committing,
  cleaning,
  resuming,
  done
};

// One volume of one instance.
struct Part {
  std::uint32_t instance = 0;
  std::string kind = {};  // named, anonymous, directory or persistent
  std::string name = {};
  std::string file = {};  // of a restore: the member of the backup
  std::string from_agent = {};
  std::string from_path = {};
  std::string left_path = {};  // deleted there afterwards
  std::string to_agent = {};
  std::string to_path = {};
  std::string name_space = {};     // that it belongs to
  std::string user = {};           // who gets the files; empty: as in the archive
  bool keeps_other_users = false;  // only the files of the archive's own user change their owner
  bool needs_user = false;         // an agent that cannot change owners must not get the data
  bool sets_aside = false;         // the volume that it replaces
  std::string upload = {};         // the agent's id of it, once it is complete
  bool is_committed = false;
  bool maps_users = false;        // the archive's users become those of the user namespace
  std::string mounted_by = {};    // an instance that writes to it
  std::string former_agent = {};  // that had it before, even if that cannot be reached
  std::string within = {};        // of a directory: no link is followed below this
  std::string kept_for = {};      // the other writers of the volume that it sets aside: "a, b"
  bool is_held = false;           // no run of a job may use it, although the backup is live
  std::string copy = {};          // of a restore: the id under which its data waits on the agent
  bool is_kept = false;           // the restore has data to set aside, or has done so
  bool stays_behind = false;      // its former data, on an agent that is not removed
  bool holds_others = false;      // what the restore sets aside is not only its app's, and stays

  bool can_be_shared() const { return kind == "named" || kind == "directory"; }
  bool is_in_catalog() const { return can_be_shared() || kind == "anonymous"; }
};

// The agent that has an instance's volumes; none if they are given up.
struct Site {
  std::uint32_t instance = 0;
  std::string agent_id;
  std::string agent_name;
  std::string app = {};  // unless it is that of the operation
};

// All volumes of one group. A command makes one operation for each group.
struct Restore {
  std::string id = {};       // of the command, and of the copies that it sets aside
  std::string subject = {};  // tells the command's operations apart, and is equal in a repetition
  std::set<std::string> state_in = {};  // the namespaces in which it replaces znodes or keys
  bool awaits_state = false;            // its client has yet to set those aside, and to write them
  std::set<std::string> lost_agents = {};  // it fails if one returns before the apps have stopped
  std::string undoes = {};                 // an operation
  std::set<std::string> repairs = {};      // half-done operations, whose suspensions it ends
  std::int64_t keep_ms = 0;
  bool is_checked = false;      // by choose_restore(), which also knows what the backups have
  bool has_replaced = false;    // it has begun to, so it is not repeated but undone
  std::int64_t expires_ms = 0;  // when its copies are deleted; 0: it has none, or has not ended

  // Without an id, it is committed like an import.
  bool is_staged() const { return !id.empty(); }
};

struct Operation {
  std::string id;
  Kind kind = Kind::backup;
  Step step = Step::stopping;
  std::string app;  // empty: its target is no app
  std::string target;
  std::string place;  // where its caller needs the permission
  std::string by;
  bool is_live = false;
  bool is_restricted = false;   // its caller is not trusted with root on the agents
  bool stops = false;           // its instances must have no task
  bool suspends = true;         // false if stored by 0.6.0, which may have scaled the app to 0
  bool force = false;           // the app may go below its minAvailable
  bool if_stopped = false;      // it fails if its volume has changed, or an app with it is to run
  std::uint32_t instances = 0;  // that run afterwards
  std::vector<Part> parts;
  std::vector<Site> after;
  std::vector<Site> others;  // that it suspends too; without an agent they stay where they are
  std::map<std::string, std::string> pins;                       // afterwards, by Compose service
  std::vector<std::pair<std::string, std::string>> left_behind;  // directories: agent, path
  std::vector<std::string> notes;  // for its caller, once it has succeeded
  std::optional<Error> failure;
  bool is_half_done = false;
  std::int64_t ended_ms = 0;
  Restore restore;
};

// Where a named volume of a Compose project was last used, as 0.7.0 has recorded it.
struct ProjectVolume {
  std::string agent_id;
};

// The znode @volumes.
struct Records {
  std::map<std::string, Operation> operations;  // by id
  std::map<std::string, std::int64_t> backups;  // by instance, "shop/db.1": when the last was made
  std::map<std::pair<std::string, std::string>, ProjectVolume> project_volumes =
      {};  // by group, name
};

}  // namespace synod::services::volume_ops
