// Which volumes a restore replaces, from which backups, and in which operations.
//
// Invariants  C1 Only instances of the named owners are restored, and each at most once.
//             C2 In the scope `lost`, an instance is restored only if its group has lost a volume.
//             C3 Unless the restore is refused, nothing that runs afterwards writes to a replaced
//                volume and to one of another moment. Only a global app, or an app without backups,
//                may.
//             C4 All instances of an app are in one operation.
// Purity      Functions of their arguments.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/controllers/volumes/core/groups.h"

namespace synod::services::volume_ops {

// An app; or a project, a job or a single volume, which then has the instance 1.
struct VolumeOwner {
  struct Instance {
    std::string node = {};  // empty: it has no volumes yet
    bool is_lost = false;   // a volume is missing, or its node is away
    bool is_away = false;
  };

  std::map<std::string, Instance> instances = {};  // by number
  std::set<VolumeOnNode> written = {};             // without its persistent volumes
  std::set<VolumeOnNode> mounted = {};             // likewise
  bool has_persistent = false;
  bool is_app = true;
  bool can_join = true;  // one request can name it together with others
  bool is_global = false;
  bool has_backups = true;      // by its definition
  std::int64_t wanted = 0;      // instances
  std::string project = {};     // of Compose
  std::string pin = {};         // equal for the services of a project that need one node
  std::string saved_with = {};  // the owner whose backup has all of its volumes
  bool is_hidden = false;       // the caller must not learn its name
};

struct WritingJob {
  std::set<VolumeOnNode> written;
  bool is_scheduled = false;
  bool is_hidden = false;
};

struct SavedInstance {
  std::string owner;
  std::string instance;   // a number; "all" of them; or one that stands for "any"
  std::string copy = {};  // equal for what was copied at one moment; empty: nothing else was
  std::string run = {};   // of the schedule; empty: not known
  bool ends_copy = true;  // it is the one of its copy that was saved last
};

struct RestoreQuestion {
  std::vector<std::string> names;  // owners, projects or namespaces; empty: everything
  bool only_lost = true;
  std::map<std::string, VolumeOwner> owners;
  std::map<std::string, WritingJob> jobs;  // by id
  std::vector<SavedInstance> backups;      // the newest first
};

struct RestoredInstance {
  std::string owner;
  std::string number;
  std::size_t backup = 0;  // of the question

  bool operator==(const RestoredInstance&) const = default;
};

// What is restored on one node. Of a volume that several have, the first one's copy counts.
struct RestoredSite {
  std::vector<RestoredInstance> instances;
  std::string project = {};  // set if all of its services on a lost node must leave together
};

// One operation.
struct RestoredGroup {
  std::string name;  // of its first owner
  std::vector<RestoredSite> sites = {};
  std::set<std::string> whole = {};  // the owners whose instances are all restored
  std::vector<std::string> warnings = {};
  std::string refusal = {};  // why it must not be restored
};

// Their positions, by owner. A backup that was interrupted has left its copy with only some of its
// apps. Those go back to the copy before, which the others still have.
std::multimap<std::string, std::size_t> usable_backups(const std::vector<SavedInstance>& all);
// No restore takes a part of a group while `other`, which writes to that part and to the rest, is
// to run. Its user accepts data of two moments by the command `stop`, and is then only warned.
// `group`: empty if all of it is named.
std::string split_group(const std::string& other, bool is_hidden,
                        const std::set<std::string>& group, const std::string& stop);
std::string command_to_stop(const std::string& app, bool is_global);
std::string two_moments(const std::string& other, const std::string& owner);
// "shop/db" is named by "shop/db" and by "shop".
bool is_named_by(const std::vector<std::string>& names, const std::string& owner);
// Whether a restore of these names is of the scope `lost` by default.
bool has_lost_volumes(const RestoreQuestion& question);
std::vector<RestoredGroup> choose_restore(RestoreQuestion question);

}  // namespace synod::services::volume_ops
