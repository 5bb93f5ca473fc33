// After a restore or recovery of the cluster, only the nodes may know a volume, or its newest copy.
// Only an administrator can tell a node that is off from one that is destroyed. So the search ends
// when one has said that no further node will return, and each known node has answered since.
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
  // `is_empty`: the cluster has no app and no volume.
  void lead(operations::Store& store, std::int64_t zxid_epoch, bool is_empty);
  // A node that joined after the backup may return after the search has ended.
  void see_node(const std::string& id, const std::string& name);
  // Returns the nodes that have just answered.
  std::vector<std::string> review(Instant now, Polls* polls);
  // Precondition: all that was found is stored.
  void end_if_all_answered();
  // By an administrator's word. Error `busy` until the nodes have answered once more.
  Status expect_no_more_nodes();

  bool awaits_all_nodes() const { return expects_nodes_; }
  bool is_active() const { return !is_complete_ || !awaited_.empty(); }
  // Why a node may have volumes that the cluster does not know; empty if none can.
  std::string why_incomplete() const;
  // The names of the nodes that may have newer local volumes than the catalog knows.
  std::set<std::string> awaited_nodes() const;

 private:
  void save();

  const NodeLinks& links_;
  const ListNodes list_;
  const HasListed has_listed_;
  operations::Store* store_ = nullptr;
  std::int64_t zxid_epoch_ = 0;
  std::int64_t searched_epoch_ = 0;
  bool has_record_ = false;
  bool expects_nodes_ = false;
  bool is_complete_ = true;
  bool knows_nodes_ = false;
  Instant lists_at_;
  Names awaited_;
  std::set<std::string> answered_;
  ports::Scope scope_;
};

}  // namespace synod::services::replicas
