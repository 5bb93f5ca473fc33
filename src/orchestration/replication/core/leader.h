// The leader's decisions about one resource. Each is stored before any node hears of it.
//
// Invariants  R1 a copy works alone only after it has disconnected, and was up to date afterwards.
//             R2 a stale copy marks itself as outdated before it connects again.
//             R3 only reports of the record's own epoch count.
//             R4 a block that a comparison has found to differ is overwritten only as a user says.
// Purity      Functions of their arguments. Times decide when something happens, never whether it
//             is safe.
#pragma once

#include <optional>

#include "orchestration/replication/core/resource.h"
#include "platform/base/instant.h"

namespace synod::replication {

inline constexpr Duration failover_after = Duration::seconds(5);
inline constexpr Duration rebuild_after_default = Duration::seconds(600);

struct Observation {
  std::optional<Copy> primary = {};  // a recent report of the record's epoch
  std::optional<Copy> standby = {};
  // Without such a report, while the other node could be reached.
  Duration primary_silent = {};
  Duration standby_silent = {};
  Duration unchanged = {};
  Duration standby_useless = {};  // since is_standby_useful(), or since it was added
  std::optional<Member> spare = {};
  std::set<std::string> used = {};  // volumes that some app names
  bool has_users = false;           // tasks, or a volume operation
  bool wants_switch = false;
  bool may_import = true;
  std::int64_t size_mib_wanted = 0;
  std::int64_t size_mib_allowed = 0;  // by the quota and the nodes' free space
  WallTime wall = {};
  Duration rebuild_after = rebuild_after_default;
  bool needs_spare = false;  // the standby's node is removed, or the apps must leave the primary's
};

struct Decision {
  Resource next;  // the same if nothing changes; else it needs with_next_epoch()
  bool stops_users = false;
};

Decision decide(const Resource& record, const Observation& seen, Bug bug = Bug::none);

bool is_standby_useful(const Resource& record, const Observation& seen);
// A node may only be rebooting, and then catches up much sooner than a spare.
bool is_rebuild_due(const Observation& seen);
// Any task on the host's network can listen on the port while DRBD does not.
bool needs_other_port(const Resource& record, const Observation& seen);
// Whether a task can start on this volume.
bool is_available(const Resource& record, const Observation& seen, const std::string& volume);
// With a user's consent to lose the writes that only the other copy has.
Resource forced_onto(Resource record, const std::string& node);
// The same for a copy that has been replaced. The standby then begins anew.
Resource forced_back_onto(Resource record, const Member& former);

// A recovery or restore of the cluster skips 256 zxid epochs, and may bring back an old record.
inline constexpr std::int64_t zxid_epochs_skipped = 256;
bool may_be_restored(const Resource& record, std::int64_t zxid_epoch);
// Before ordinary elections add up to that gap.
bool needs_new_epoch(const Resource& record, std::int64_t zxid_epoch);
// The record as it is to be stored. `rival_epoch`: the highest of which overrules() holds.
Resource with_next_epoch(Resource record, std::int64_t zxid_epoch, std::int64_t rival_epoch = 0);

// Of a node's record and the leader's. The former was made later, so the latter is in doubt.
bool is_newer(const Resource& stored, const Resource& record);
// The former is from another restore, and the node follows only a higher epoch.
bool overrules(const Resource& record, const Resource& stored);

// What a node has stored; an epoch of 0: nothing.
using StoredRecords = std::map<std::string, Resource>;
// Two copies have continued after different restores, so only a user can choose.
bool have_diverged(const StoredRecords& by_node);
// Of a record in doubt: it becomes the newest that the nodes have. True once both members agree.
bool confirm(Resource* record, const StoredRecords& by_node);
// Of a record in doubt: the one with which that node's copy would continue.
const Resource& record_for(const std::string& node, const Resource& record,
                           const StoredRecords& by_node);

}  // namespace synod::replication
