// After a restore or recovery of the cluster, only the nodes may know a replicated volume. So each
// node is asked once, and the end of that search is stored. A restored cluster knows no node before
// it joins again, so only an administrator can say that no further node will return.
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

  RestoreSearch(const NodeLinks& links, ListNodes list) : links_(links), list_(std::move(list)) {}

  // False if that is not its record.
  bool load(const json::Value& record);
  void lead(operations::Store& store, std::int64_t zxid_epoch);
  // A node that joined after the backup may return after the search has ended.
  void see_node(const std::string& id, const std::string& name);
  // Returns the nodes that have just answered.
  std::vector<std::string> review(Instant now, Polls* polls);
  // Precondition: all that was found is stored.
  void end_if_all_answered();
  // By an administrator's word. Error `busy` until the nodes have answered once more.
  Status expect_no_more_nodes();

  bool is_active() const { return !is_complete_ || !awaited_.empty(); }
  // Why a node may have volumes that the cluster does not know; empty if none can.
  std::string why_incomplete() const;
  // It was restored with --await-nodes.
  bool awaits_nodes() const { return awaits_nodes_; }

 private:
  void save();

  const NodeLinks& links_;
  const ListNodes list_;
  operations::Store* store_ = nullptr;
  std::int64_t zxid_epoch_ = 0;
  std::int64_t searched_epoch_ = 0;
  bool expects_nodes_ = false;
  bool awaits_nodes_ = false;
  bool is_complete_ = true;
  bool knows_nodes_ = false;
  Instant lists_at_;
  Names awaited_;
  std::set<std::string> answered_;
  ports::Scope scope_;
};

}  // namespace synod::services::replicas
