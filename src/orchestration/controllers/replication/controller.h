// Keeps the records of replicated volumes. It takes no lock, because a failover must wait for no
// operation. It sleeps while no app needs it.
//
// Source   docs/decisions/replicated-volumes.md.
// Threads  Confined to the leading app scheduler's Lane.
#pragma once

#include "orchestration/controllers/replication/planning.h"
#include "orchestration/controllers/replication/restore_search.h"
#include "orchestration/controllers/replication/silent_nodes.h"
#include "orchestration/operations/store.h"
#include "orchestration/replication/core/leader.h"
#include "platform/ports/scope.h"

namespace synod::services::replicas {

struct Tracked {
  replication::Resource record;
  Instant changed_at;
  std::optional<replication::Resource> storing = {};  // no node gets an order meanwhile
  bool is_in_doubt = false;                           // likewise
  replication::StoredRecords found = {};              // on the nodes, while it is in doubt
  bool is_confirmed = false;                          // by both of its nodes, while it is in doubt
  // Another volume with one of its names, while it is in doubt. Only a user can choose then.
  std::string rival = {};
  std::int64_t rival_epoch = 0;  // of a node's record that it overrules
  bool stops_users = false;
  bool overrides_cordon = false;  // an app waits for the primary's node, which is cordoned
  // When a drain stopped its apps although they could not switch over. They then stay stopped.
  std::optional<Instant> forced_out_at = {};
  std::string needed_node = {};  // it has a local volume that one of its apps waits for
  replication::Observation seen = {};
  std::map<std::string, Instant> reported_at = {};  // by node, with the epoch of that time
  // As each node last reported. A launch without its alias would ask for the other volume.
  std::set<std::string> aliased_on = {};
  Instant useful_at = changed_at;
  Instant available_at = changed_at;
  Instant fitted_at = changed_at;  // since then, its apps have fitted only on the standby
  // It has switched over for their failed launches, and they have not run since.
  std::set<std::string> tried_on_both = {};
  Instant switches_until = {};
  std::optional<Instant> misfit_at = {};  // when a promotion found no room on the standby
  Instant imports_at = {};
  Instant changes_port_at = {};
  std::string failure = {};  // of its creation or import
  std::string export_failure = {};
  std::string no_spare = {};      // why not
  std::string pull_failure = {};  // on the standby
};

// Follows the id of superseded copies, which a resource in use can have too.
inline constexpr std::string_view superseded_suffix = "-unused";

// Empty unless its copies try in vain.
std::string why_not_connected(const Tracked& one);

class Controller {
 public:
  struct Callbacks {
    forecast::SnapshotSource snapshots;
    std::function<void(const core::Event&)> submit;
    std::function<bool()> leads;
    std::function<std::int64_t()> zxid_epoch;
    RestoreSearch::ListNodes all_nodes;
    RestoreSearch::HasListed has_listed;
  };
  using Done = std::function<void()>;

  Controller(ports::Lane& lane, const core::Core& core, NodeLinks& links, Callbacks callbacks)
      : lane_(lane), core_(core), links_(links), callbacks_(std::move(callbacks)) {}

  void lead(operations::Store& store, const std::vector<Bytes>& records);
  void see(const core::Effect& effect);
  // `narrowed`: what the core gets instead, if it is set.
  void hear(const core::Event& event, std::optional<core::Event>* narrowed);
  // Names the links by which its tasks reach volumes whose names are taken on their node.
  void add_aliases(core::Accept* accept) const;
  // Why this definition is rejected; empty if it is not.
  std::string why_not(const core::App& app) const;

  // The record that replicates the app's volumes. Error `busy`: ask again.
  // `may_start_empty`: although a node may have its data from before a restore.
  Result<replication::Resource> plan(const core::App& app, bool may_start_empty = false);
  // Precondition: it is not being stored. This ends any doubt about it.
  void store(replication::Resource record, const Done& done = nullptr);
  // Precondition: it is in superseded(). False: ask again.
  bool delete_superseded(const std::string& id, const Done& done);
  void switch_over(const std::string& id, bool is_wanted = true);
  // Whether its apps could run there. Error `busy`: ask again.
  Status check_standby_fits(const std::string& id);
  // For a minute: its primary copies switch over, if it is cordoned.
  void expect_to_leave(const std::string& agent);
  Status expect_no_more_nodes();

  const core::Core& core() const { return core_; }
  const NodeLinks& links() const { return links_; }
  // Or recovered, at any time.
  bool was_cluster_restored() const {
    return callbacks_.zxid_epoch() >= replication::zxid_epochs_skipped;
  }
  Instant now() const { return lane_.now(); }
  const std::map<std::string, Tracked>& all() const { return all_; }
  const std::map<std::string, std::string>& unreplicated() const { return unreplicated_; }
  const Superseded& superseded() const { return superseded_; }
  // The resource that has one of these volumes; nullptr if there is none.
  const Tracked* holder_of(const replication::Resource& volumes) const;
  bool awaits_all_nodes() const { return search_.awaits_all_nodes(); }
  Users users_of(const replication::Resource& record) const;
  // As of the last snapshot, which is taken at least every 20 s.
  const placement::Node* node_of(const replication::Member& member) const;
  // Copies that have been replaced, but are whole. They lack the writes since then.
  std::vector<replication::Member> former_copies(const replication::Resource& record) const;

 private:
  std::string why_not_pinned(const core::App& app) const;
  void wake();
  void round();
  void follow(const Tracked& one, Events* events) const;
  void move_instances();
  void scan_apps();
  void enlist_apps();
  void survey(Polls* polls);
  void prefetch_images(Tracked& one);
  void advance(Tracked& one);
  void change_port(Tracked& one);
  bool has_no_copy(const Tracked& one, const std::string& agent) const;
  void find_removed_nodes(const Polls& polls);
  void publish(Events* events) const;
  Planner planner() const;
  void need_survey();
  // observation.cc
  void observe(Tracked& one, const Planner& quotas);
  bool are_both_leaving(const replication::Resource& record) const;
  const placement::Node* recent_node(const Tracked& one, const replication::Member& member) const;
  void observe_spare(Tracked& one, bool needs_third_node);
  void observe_users(Tracked& one);
  void observe_cordon(Tracked& one);
  void note_drained(const core::Update& update);
  void switch_if_shut_out(Tracked& one);
  // found_copies.cc
  void search(Polls* polls);
  void adopt_from(const std::string& agent, const NodeReport& report);
  void adopt(const std::string& agent, const replication::Resource& record);
  void compare_records(Tracked& one);
  void resolve_doubt(Tracked& one, Polls* polls);
  void end_doubt(Tracked& one);
  std::string rival_of(const replication::Resource& record, Polls* polls) const;

  ports::Lane& lane_;
  const core::Core& core_;
  NodeLinks& links_;
  const Callbacks callbacks_;
  operations::Store* store_ = nullptr;
  std::map<std::string, Tracked> all_;
  SilentNodes silent_{links_};
  RestoreSearch search_{links_, callbacks_.all_nodes, callbacks_.has_listed};
  Superseded superseded_;
  // As of the last scan.
  std::uint64_t scanned_revision_ = UINT64_MAX;
  UserIndex index_;
  std::set<std::string> wanting_;
  std::set<std::string> impatient_;
  std::map<std::string, std::string> unreplicated_;  // by app: why
  std::map<std::string, Instant> leaving_until_;     // by node
  std::map<std::string, int> failures_;
  std::set<std::string> removed_;  // of the silent nodes
  Instant lists_nodes_at_;
  forecast::SnapshotPtr nodes_;
  Instant nodes_asked_at_;
  Instant surveys_since_;
  Instant surveys_until_;
  Instant scans_at_;
  bool needs_recent_nodes_ = false;
  bool is_surveyed_ = false;
  bool is_awake_ = false;
  ports::Scope scope_;
};

}  // namespace synod::services::replicas
