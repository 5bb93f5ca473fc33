// Runs the Rebalancer on the leader, keeps its setting, and serves /synod/v1/rebalance.
//
// Source   docs/formats/cluster-view.md.
// Threads  Confined to its Lane.
// Memory   Borrows the core and the store.
#pragma once

#include <functional>
#include <optional>

#include "orchestration/services/forecast/rebalancer.h"
#include "orchestration/services/marathon/api.h"
#include "orchestration/services/records/record_store.h"

namespace synod::services {

class RebalanceKeeper {
 public:
  struct Callbacks {
    forecast::SnapshotSource snapshots;
    std::function<void(const core::Event&)> submit;
    std::function<Api::LeaderStatus()> leader_status;
  };

  RebalanceKeeper(ports::Lane& lane, const core::Core& core, Callbacks callbacks)
      : lane_(lane), core_(core), callbacks_(std::move(callbacks)), turns_(lane) {}

  void serve(http::Router& router);
  // `stored`: the setting, if there is one. A new cluster turns it on.
  void lead(RecordStore& store, std::optional<bool> stored, bool is_new_cluster);
  // The master's digest of its agents, which the scheduler reads anyway for their names.
  void hear_agents(const std::string& digest) { rebalancer_.hear_agents(digest); }

 private:
  using Work = void (RebalanceKeeper::*)(const http::Request&, http::Responder);
  using Planned = std::function<void(const std::vector<forecast::PlannedMove>&)>;

  void tick();
  void tick_later();
  void start_moves(const forecast::SnapshotPtr& snapshot);
  void plan(const forecast::Snapshot& snapshot, forecast::RebalanceLimits limits, Planned then);
  json::Value state() const;
  void report(const http::Request& request, http::Responder responder);
  void start(const http::Request& request, http::Responder responder);
  void configure(const http::Request& request, http::Responder responder);

  ports::Lane& lane_;
  const core::Core& core_;
  Callbacks callbacks_;
  RecordStore* store_ = nullptr;
  forecast::Rebalancer rebalancer_;
  bool is_automatic_ = false;
  bool is_planning_ = false;
  std::size_t agents_ = 0;
  // Of the last plan, if that found nothing to move.
  forecast::Basis at_rest_;
  forecast::RebalanceLimits limits_at_rest_;
  ports::TimerId timer_;
  ports::Turns turns_;
  ports::Scope scope_;
};

}  // namespace synod::services
