// /synod/v1/plan/loss: what the loss of one node or zone would do, and whether the cluster survives
// that of any one node.
//
// Source   docs/formats/cluster-view.md.
// Cost     Nothing unless somebody asks. The survey of all nodes is made again only if apps, agents
//          or servers have changed.
// Threads  Confined to its Lane.
// Memory   The last survey. Borrows the core and the snapshots.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/services/agent_snapshots.h"
#include "orchestration/services/explain/loss_view.h"
#include "orchestration/services/marathon/api.h"

namespace synod::services {

class LossApi {
 public:
  LossApi(ports::Lane& lane, ports::Network& network, const ports::Tls& tls, const core::Core& core,
          AgentSnapshots& snapshots, std::function<Api::LeaderStatus()> leader_status)
      : lane_(lane),
        http_(lane, network, {.tls = tls}),
        core_(core),
        snapshots_(snapshots),
        leader_status_(std::move(leader_status)),
        turns_(lane) {}

  void serve(http::Router& router, access::Voucher vouch);
  // Of the last survey. If that is old, the next one begins.
  void write_metrics(http::MetricsWriter& out);

 private:
  using Servers = std::vector<forecast::Server>;
  // The snapshot is null if no master has answered.
  using Looked = std::function<void(const forecast::SnapshotPtr&, const Servers&)>;
  using Reply = std::shared_ptr<http::Responder>;

  void look(Looked then);
  void ask_for_servers();
  SeesApp sight_of(const access::Pass& pass) const;
  void tell_loss(const std::string& name, const SeesApp& sees, const Reply& to);
  void tell_survey(const SeesApp& sees, const Reply& to);
  // `then` comes once `survey_` is of this moment or later; without a master it is empty.
  void update_survey(std::function<void()> then);
  void begin_survey();
  void make_survey(const forecast::SnapshotPtr& snapshot, const Servers& servers,
                   const std::function<void()>& done);

  ports::Lane& lane_;
  http::Client http_;
  const core::Core& core_;
  AgentSnapshots& snapshots_;
  std::function<Api::LeaderStatus()> leader_status_;
  access::Voucher vouch_;
  std::vector<Looked> looking_;
  std::unique_ptr<http::Call> call_;
  std::optional<Survey> survey_;
  CriticalNodes critical_;
  forecast::Basis basis_;
  Servers servers_;
  Instant metrics_due_;
  bool is_surveying_ = false;
  std::vector<std::function<void()>> waiting_;  // for the next survey
  ports::Turns turns_;
  ports::Scope scope_;
};

}  // namespace synod::services
