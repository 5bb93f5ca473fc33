// After a restore or recovery of the cluster, only the nodes may know a volume. So each node is
// asked once, and the end of that search is stored. A restored cluster knows only the nodes that
// still ran at its restore, so only an administrator can say that no further node will return.
//
// Threads  Confined to the leading app scheduler's Lane.
#pragma once

#include "orchestration/controllers/replication/node_links.h"
#include "orchestration/operations/store.h"
#include "platform/ports/scope.h"

namespace synod::services::replicas {

class RestoreSearch {
 public:
  using Names = std::map<std::string, std::string>;  // by id
  // All nodes of the cluster, also unreachable ones. It may fail to call back.
  using ListNodes = std::function<void(const std::function<void(const Names&)>&)>;

  // Whether the catalog has that node's volumes.
  using HasListed = std::function<bool(const std::string&)>;

  RestoreSearch(const NodeLinks& links, ListNodes list, HasListed has_listed)
      : links_(links), list_(std::move(list)), has_listed_(std::move(has_listed)) {}

  // False if that is not its record.
  bool load(const json::Value& record);
  void lead(operations::Store& store, std::int64_t zxid_epoch);
  // A node that joined after the backup may return after the search has ended.
  void see_offer(const std::string& id, const std::string& name, Instant now);
  // Returns the nodes that have just answered.
  std::vector<std::string> review(Instant now, Polls* polls);
  // Precondition: all that was found is stored.
  void end_if_all_answered();
  // As by `--await-nodes`. A cluster with replicated volumes is none of 0.7.0, whose scripts use
  // volumes without `--all-returned`.
  void await_all_nodes();
  // By an administrator's word. Error `busy` until the nodes have answered once more.
  Status expect_no_more_nodes();

  bool is_complete() const { return is_complete_; }
  bool awaits_all_nodes() const { return expects_nodes_ && awaits_nodes_; }
  bool is_active() const { return !is_complete_ || !awaited_.empty(); }
  // Why a node may have volumes that the cluster does not know; empty if none can.
  std::string why_incomplete() const;
  // The names of the nodes that may have local volumes which the catalog lacks.
  std::set<std::string> unlisted_nodes(Instant now) const;
  // Those that are not about to answer.
  std::set<std::string> absent_nodes(Instant now) const;
  // Those that are also awaited for the volumes that the catalog knows. If a volume was restored
  // elsewhere while its node was away, only its new node can tell that the former copy is stale.
  std::set<std::string> possible_successors(Instant now) const;

 private:
  std::set<std::string> nodes_about_to_answer(Instant now) const;
  void see_node(const std::string& id, const std::string& name);
  void forget_survivor(const std::string& id);
  void save();

  const NodeLinks& links_;
  const ListNodes list_;
  const HasListed has_listed_;
  operations::Store* store_ = nullptr;
  std::int64_t zxid_epoch_ = 0;
  std::int64_t searched_epoch_ = 0;
  bool expects_nodes_ = false;
  bool awaits_nodes_ = false;
  bool is_complete_ = true;
  bool knows_nodes_ = false;
  Instant lists_at_;
  Instant began_at_ = Instant::max();
  Names awaited_;
  std::set<std::string> answered_;
  Names survivors_;  // the hosts of the agents that ran at the restore, until they answer
  std::map<std::string, Instant> offered_at_;  // first
  ports::Scope scope_;
};

}  // namespace synod::services::replicas
