// One process of the service scheduler: stands for leadership, and while it leads performs what the
// core decides.
//
//   HTTP (users) --> Api --> Core --> RecordStore --> coordination service
//                                \--> SchedulerLink --> leading master
//                \-> JobApi --> JobKeeper: its runs are apps of the Core
//
// Threads  Confined to one Lane.
// Memory   Ports outlive it. `fatal` may be called once; the process is to end then.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordination/election/detector.h"
#include "coordination/election/election.h"
#include "coordination/election/sentinel.h"
#include "orchestration/controllers/apply/controller.h"
#include "orchestration/controllers/autoscale/controller.h"
#include "orchestration/controllers/certificates/controller.h"
#include "orchestration/controllers/content/keeper.h"
#include "orchestration/controllers/ensembles/ensemble_api.h"
#include "orchestration/controllers/projects/controller.h"
#include "orchestration/controllers/projects/shared_networks.h"
#include "orchestration/controllers/volumes/api.h"
#include "orchestration/operations/release_gate.h"
#include "orchestration/operations/znode_store.h"
#include "orchestration/rights/api.h"
#include "orchestration/rights/doors.h"
#include "orchestration/rights/keeper.h"
#include "orchestration/services/agent_snapshots.h"
#include "orchestration/services/auto_removal.h"
#include "orchestration/services/call_counts.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/definition_budget.h"
#include "orchestration/services/event_keeper.h"
#include "orchestration/services/image_puller.h"
#include "orchestration/services/ingress_hosts.h"
#include "orchestration/services/inventory.h"
#include "orchestration/services/known_secrets.h"
#include "orchestration/services/loss_api.h"
#include "orchestration/services/marathon/api.h"
#include "orchestration/services/marathon/patience.h"
#include "orchestration/services/metronome/job_api.h"
#include "orchestration/services/metronome/job_keeper.h"
#include "orchestration/services/names_feed.h"
#include "orchestration/services/offer_gate.h"
#include "orchestration/services/port_failures.h"
#include "orchestration/services/preemptor.h"
#include "orchestration/services/quota_feed.h"
#include "orchestration/services/rebalance_keeper.h"
#include "orchestration/services/records/history.h"
#include "orchestration/services/records/record_move.h"
#include "orchestration/services/records/record_store.h"
#include "orchestration/services/rollouts/replacement_checker.h"
#include "orchestration/services/scheduler_link.h"
#include "orchestration/services/spec/patterns.h"
#include "orchestration/services/spec/pod_instances.h"
#include "platform/base/planted_tasks.h"
#include "platform/http/audit.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/processes.h"
#include "platform/ports/scope.h"
#include "platform/ports/turns.h"

namespace synod::services {

struct NodeOptions {
  zkclient::ConnectString zk;  // its path is that of the masters
  ports::Address listen;
  ports::HostPort advertised;
  ports::Tls tls = {};  // enabled: HTTPS, and callers show certificates
  http::Guests guests;  // by Marathon's --http_credentials
  std::string user = "root";
  Duration session_timeout = Duration::millis(1200);
  std::shared_ptr<zkclient::AdaptiveTimeout> adaptive_timeout;  // lets it grow
  std::vector<std::string> sentinel_command;                    // empty: no sentinel
  std::map<std::string, std::string> sentinel_environment;
  http::Audit::Options audit;
  ReadZone read_zone;  // none: schedules of jobs may be in UTC alone
  // "super:HASH" of "super:PASSWORD", for the zoo.cfg of managed ensembles.
  std::function<std::string(const std::string&)> digest_of = [](const std::string&) { return ""; };
  MakePeerPem make_peer_pem;
  certificates::Tools* certificate_tools = nullptr;  // borrowed
  ensembles::PlantedBug planted_ensemble_bug = ensembles::PlantedBug::none;
  // Where these are tried; none: its own.
  ports::Lane* passwords = nullptr;
  ports::Lane* plans = nullptr;  // likewise for the placement of Compose projects
  bool new_clusters_rebalance = false;
  std::int64_t content_quota_mib = 20 << 10;  // of each namespace
  bool lists_volumes = false;  // of the agents, without being asked; simulated ones run no shell
  PlantedTaskBug planted = PlantedTaskBug::none;
  PlantedBug planted_in_operations = PlantedBug::none;
};

class Node : public election::ElectionHandler {
 public:
  using Fatal = std::function<void(const std::string& why)>;

  Node(ports::Lane& lane, ports::Network& network, ports::Processes& processes, NodeOptions options,
       Fatal fatal);
  ~Node() override;

  // Listens and begins to stand.
  Status start();
  // The address that was bound.
  ports::Address address() const;
  // Of the HTTP server.
  const http::Router& routes() const { return router_; }
  // For the simulator's checks.
  const core::Core& apps() const { return core_; }
  // What runs where, as far as this one knows.
  names::Directory& directory() { return names_.directory(); }
  // Gives leadership up at once; `done` within a second.
  void stop(std::function<void()> done);

  void on_session(const zkclient::Credentials& credentials) override;
  void on_leader(const std::optional<election::Leader>& leader) override;
  void on_elected(const election::Leadership& leadership) override;
  void on_may_speak(bool may_speak) override;
  void on_refused(const std::string& why) override;
  void on_lost(const std::string& why) override;

 private:
  void add_routes();
  void serve_apply_step(http::Request request, http::Responder responder);
  EnsembleController::Callbacks ensemble_callbacks();
  certificates::Controller::Sources certificate_sources();
  Result<access::SecretKeys> secret_keys() const;
  content::Keeper::Sources content_sources();
  void loaded(const election::Leadership& leadership, StoreContent content);
  void lead(const election::Leadership& leadership, StoreContent content);
  void detect_master();
  void on_master(const std::optional<election::Leader>& leader);
  void follow_master();
  void all_know(const char* feature, const operations::FeatureKnown& done);
  void take_role();
  void submit(const core::Event& event);
  void hear_master(const core::Event& event);
  void perform(const core::Effect& effect);
  void tell_store(const std::string& trouble);
  Api::LeaderStatus leader_status() const;
  bool knows_volumes_on(const std::string& agent) const {
    return !options_.lists_volumes || volume_inventory_.has_listed(agent);
  }
  // Why the request cannot be answered yet; "": it can.
  std::string why_not_yet(const http::Request& request) const;

  ports::Lane& lane_;
  ports::Network& network_;
  ports::Processes& processes_;
  NodeOptions options_;
  Fatal fatal_;
  History history_;
  Patterns patterns_;
  core::Core core_;
  Pods pods_{core_};
  bool leads_ = false;
  std::string leader_;  // host:port of the leading scheduler
  std::string master_;  // and of the leading master
  std::optional<ports::HostPort> master_address_;
  bool has_role_ = false;  // of its own, by which volumes are reserved
  bool silent_ = false;    // until the election confirms that this one leads
  AgentSnapshots snapshots_{lane_, network_, options_.tls, [this] { return master_address_; }};
  Api api_;
  RebalanceKeeper rebalancing_{
      lane_,
      core_,
      {std::bind_front(&AgentSnapshots::get, &snapshots_),
       [this](const core::Event& event) { submit(event); }, [this] { return leader_status(); }}};
  LossApi losses_{lane_, network_,   options_.tls,
                  core_, snapshots_, [this] { return leader_status(); }};
  std::string candidate_path_;  // once it is elected
  operations::ZnodeStore locks_{
      lane_,
      [this](const operations::SessionWork& work) { work(election_->client(), candidate_path_); },
      {options_.zk.path + rights::records_path, election::private_acl_for(options_.zk),
       options_.planted_in_operations}};
  const operations::Host operations_{lane_, locks_, [this] { return leader_status().leads; },
                                     options_.planted_in_operations};
  volume_ops::Agents volume_agents_{lane_, network_, options_.tls,
                                    [this] { return master_address_; }};
  volume_ops::Controller volumes_{operations_, core_, volume_agents_,
                                  [this](const core::Event& event) { submit(event); }};
  volume_ops::Inventory volume_inventory_{lane_, core_, volume_agents_,
                                          [this](const core::Event& event) { submit(event); },
                                          [this] { return replicas_.was_cluster_restored(); }};
  std::uint64_t unstored_catalog_epoch_ = 0;
  volume_ops::VolumeApi volume_api_{
      core_,
      volume_agents_,
      volume_inventory_,
      volumes_,
      std::bind_front(&AgentSnapshots::get, &snapshots_),
      [this] { return leader_status(); },
      std::bind_front(&projects::ProjectController::has_path, &projects_),
      [this](const core::App& app) {
        return why_no_secrets(doors_.book().get(), app, "/" + app.name);
      }};
  replicas::NodeLinks node_links_{lane_, network_, options_.tls,
                                  [this] { return master_address_; }};
  replicas::Controller replicas_{lane_,
                                 core_,
                                 node_links_,
                                 {std::bind_front(&AgentSnapshots::get, &snapshots_),
                                  [this](const core::Event& event) { submit(event); },
                                  [this] { return leader_status().leads; },
                                  [this] { return election_->client().last_zxid().value() >> 32; },
                                  [this](const auto& done) { volume_inventory_.list_nodes(done); },
                                  std::bind_front(&Node::knows_volumes_on, this)}};
  JobKeeper jobs_;
  JobApi job_api_;
  EnsembleController ensembles_{operations_, network_, core_, ensemble_callbacks()};
  EnsembleApi ensemble_api_{lane_, ensembles_, core_, [this] { return leader_status(); },
                            options_.make_peer_pem};
  NamesFeed names_;
  PortFailures port_failures_{lane_, names_.directory()};
  IngressHosts hosts_{core_, names_, port_failures_, [this] { return leader_status(); }};
  CallCounts calls_;
  operations::ReleaseWatch releases_{lane_, network_, options_.tls};
  DefinitionBudget definitions_{lane_, network_, options_.tls, core_, history_, jobs_.core()};
  Patience patience_;
  std::string store_trouble_;
  rights::Doors doors_;
  http::Audit audit_;
  http::Router router_;
  http::Router apply_router_{nullptr};  // the same routes, for a caller who is known already
  applies::ApplyController applies_{operations_, core_,
                                    std::bind_front(&Node::serve_apply_step, this)};
  projects::ProjectController projects_{operations_, core_,
                                        std::bind_front(&Node::serve_apply_step, this),
                                        [this](const core::Event& event) { submit(event); }};
  projects::SharedNetworks shared_networks_{lane_, core_, projects_,
                                            std::bind_front(&Node::serve_apply_step, this)};
  certificates::Controller certificates_{operations_, options_.certificate_tools,
                                         certificate_sources()};
  const Inventory inventory_{core_,     jobs_.core(), hosts_.registry(), certificates_, ensembles_,
                             projects_, applies_,     replicas_,         port_failures_};
  EventKeeper event_keeper_{lane_, locks_, api_.notes(),
                            [this] { return inventory_.conditions(); }};
  std::unique_ptr<http::Server> server_;
  std::unique_ptr<election::Election> election_;
  std::unique_ptr<election::SentinelKeeper> sentinel_;
  std::unique_ptr<rights::Keeper> rights_;
  std::unique_ptr<RecordStore> store_;
  std::unique_ptr<RecordMove> move_;
  core::RoomKeeper room_keeper_;
  std::unique_ptr<SchedulerLink> link_;
  OfferGate offer_gate_{lane_, [this](const core::Event& event) { hear_master(event); },
                        [this](const core::Reconcile& question) { link_->perform(question); }};
  std::unique_ptr<QuotaFeed> quotas_;
  std::optional<Instant> between_since_;  // a large change is half done
  std::unique_ptr<election::Detector> detector_;
  std::string stored_framework_id_;
  bool knows_quotas_ = false;
  Preemptor preemptor_{lane_,
                       core_,
                       {std::bind_front(&AgentSnapshots::get, &snapshots_),
                        [this](const core::Event& event) { submit(event); },
                        [this] {
                          return leads_ && knows_quotas_ && !silent_ && link_ != nullptr &&
                                 link_->subscribed();
                        }}};
  ReplacementChecker replacements_{
      lane_,
      core_,
      doors_,
      {std::bind_front(&AgentSnapshots::get, &snapshots_),
       [this](const core::Event& event) { submit(event); },
       [this] { return leads_ && link_ != nullptr && link_->subscribed(); }}};
  content::Keeper content_{lane_, network_, options_.tls, core_, content_sources()};
  rights::Secrets logins_{lane_, doors_, nullptr, certificate_sources().secrets.read,
                          [this] { return secret_keys(); }};
  ImagePuller images_{lane_,
                      network_,
                      options_.tls,
                      core_,
                      {std::bind_front(&AgentSnapshots::get, &snapshots_),
                       [this](const core::Event& event) { submit(event); },
                       [this] { return leads_ && !silent_ ? master_address_ : std::nullopt; },
                       doors_.voucher(), content_, logins_}};
  AutoRemoval auto_removal_{lane_, core_, [this](const core::Event& event) { submit(event); }};
  autoscale::Controller autoscaler_{
      lane_,
      network_,
      options_.tls,
      core_,
      {[this](const core::Event& event) { submit(event); },
       [this] { return leads_ && knows_quotas_ && !silent_ ? master_address_ : std::nullopt; },
       doors_.voucher(), [this] { return stored_framework_id_; }}};
  std::size_t learnt_ = 0;  // records, of the leader before
  ports::TimerId timer_;
  ports::Turns turns_;
  ports::Scope scope_;
};

}  // namespace synod::services
