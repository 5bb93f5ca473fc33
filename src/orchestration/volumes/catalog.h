// Which volumes exist, who owns them and where their data is.
//
// Invariants  V1 a volume is recorded before the first task that mounts it is launched.
//             V2 no listing removes the record of a volume that a task has written to.
//             V3 only a user's request makes a volume `deleting`.
// Cost        A launch looks at the volumes of its names, a listing at those of its node.
// Purity      Same calls, same records.
#pragma once

#include <deque>
#include <span>

#include "orchestration/volumes/changes.h"

namespace synod::volumes {

inline constexpr std::size_t per_namespace_max = 20'000;  // further ones are not recorded

// Faults that the seeded test must find.
enum class PlantedBug : std::uint8_t {
  none,
  claim_ignores_volume,
  missing_copy_recreated,
  idle_volume_not_at_risk,
  stale_copy_attached
};

struct Stored {
  std::vector<Volume> volumes = {};
  bool is_outdated = true;  // a scheduler without a catalog may have led since
  PlantedBug planted = PlantedBug::none;
};

class Catalog {
 public:
  using Claims = std::span<const Claim>;
  using Found = std::vector<const Volume*>;

  // `token` is unique to this leader.
  void load(const Stored& stored, std::string token);
  void apply(const Change& change);

  // The user is launched on the node (creating), has run there by an older record (unverified), or
  // runs there (current).
  void use(const User& user, Claims claims, const Node& node, State evidence);
  // Its launch has come to nothing.
  void withdraw(const User& user, Claims claims, const std::string& node);
  // It continues without the data on that node.
  void give_up(const User& user, Claims claims, const std::string& node);
  void describe(const Node& node);

  const std::map<Key, Volume>& all() const { return volumes_; }
  const Volume* find(const Key& key) const;
  Found named(const std::string& name) const;
  Found on_node(const std::string& node) const;
  Found owned_by(const Owner& owner) const;
  // The anonymous volumes of a user, "shop/db.1", and of all users of an app, in any state.
  Found anonymous_of(const std::string& user) const;
  Found anonymous_of_app(const std::string& app) const;
  std::set<std::string> apps_with_anonymous() const;
  bool has_node(const std::string& node) const;
  bool is_reachable(const std::string& node) const { return !absent_.contains(node); }
  bool is_full(const std::string& name_space) const;
  // Where no task may mount that name now.
  std::set<std::string> locked_nodes(const std::string& name) const;
  const Replicated& replicated() const { return replicated_; }
  std::uint64_t revision() const { return revision_; }
  bool has(PlantedBug bug) const { return planted_ == bug; }

  // What is to be stored, by id; nullopt: erased.
  std::map<std::string, std::optional<Volume>> take_changes();
  // Empty, or what is inconsistent.
  std::string check() const;

 private:
  void on(const NodesSeen& seen);
  void on(const Listed& listed);
  void on(const Expected& expected);
  void on(const Placed& placed);
  void on(const Marked& marked);
  void on(const BackedUp& backup);
  void on(const Locked& locked);
  void on(const OwnerDeleted& deleted);
  void on(const Replicated& all) { replicated_ = all; }
  void adopt(Volume found, const Node& node);
  void take_over_former_ids(const Listed& listed);
  void leave_other_copies(const std::string& user, const Volume& used);
  void put(Volume volume);
  void erase(const Key& key);
  void index_anonymous(const Volume& volume, bool is_added);
  void note_operation(const Key& key);

  std::map<Key, Volume> volumes_;
  std::map<std::string, std::set<std::string>> nodes_by_name_;
  std::map<std::string, std::set<Key>> anonymous_by_user_;
  std::map<std::string, std::size_t> counts_;  // by namespace
  std::set<std::string> absent_;               // nodes with volumes that cannot be reached
  std::map<std::string, Node> described_;
  std::map<std::string, std::set<Key>> locks_;
  Replicated replicated_;
  std::deque<std::pair<std::uint64_t, Key>> recent_;  // changes that a listing may have missed
  std::map<std::string, std::optional<Volume>> changes_;
  std::string token_;
  std::uint64_t created_ = 0;
  std::uint64_t revision_ = 0;
  PlantedBug planted_ = PlantedBug::none;
};

}  // namespace synod::volumes
