// One agent: all its parts, built from ports and options.
//
// Start   lock work_dir, read the journal, look up what of it still runs, listen, then find a
//         master. Until the look-up is over executors are answered 503.
// Threads Confined to the main Lane, but for what its parts do on the other two: the journal's,
// which
//         nothing else may hold up, and the one where all other files are. All outlive it, and turn
//         until it has been destroyed and once more.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "orchestration/agent/core/core.h"
#include "orchestration/agent/counters.h"
#include "orchestration/agent/executor_api.h"
#include "orchestration/agent/executor_socket.h"
#include "orchestration/agent/fence.h"
#include "orchestration/agent/fetcher/artifacts.h"
#include "orchestration/agent/history.h"
#include "orchestration/agent/images/images.h"
#include "orchestration/agent/journal.h"
#include "orchestration/agent/load_watch.h"
#include "orchestration/agent/master_link.h"
#include "orchestration/agent/master_source.h"
#include "orchestration/agent/members/members.h"
#include "orchestration/agent/meter.h"
#include "orchestration/agent/model/options.h"
#include "orchestration/agent/runner/launcher.h"
#include "orchestration/agent/runner/leases.h"
#include "orchestration/agent/runner/sandboxes.h"
#include "orchestration/agent/runner/volumes.h"
#include "orchestration/agent/runner/warden.h"
#include "orchestration/mesos/timings.h"
#include "platform/http/router.h"
#include "platform/http/server.h"
#include "platform/ports/host.h"

namespace synod::agent {

// Below the work_dir. It exists once a master has rejected the agent as gone for good.
inline constexpr char gone_file[] = "/meta/gone";

class DiskGuard;
class OperatorApi;
class TaskNetworks;
class Views;

struct NodePorts {
  ports::Lane& lane;
  ports::Lane& journal_lane;
  ports::Lane& files_lane;
  ports::Network& network;
  ports::Disk& disk;
  ports::Processes& processes;
  ports::Host& host;
};

struct NodeHandler {
  // Recovered and listening; the address that is advertised.
  std::function<void(const ports::Address& address)> ready;
  // The agent is at its end: an error of the start, the master's order, stop(). Once, on a later
  // turn.
  std::function<void(const Status& why)> ended;
};

class Node {
 public:
  Node(const Options& options, const NodePorts& ports, NodeHandler handler);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // invalid_argument if the options cannot be right; everything later is told by `ended`.
  Status start();
  // Ends every executor and the agent, and tells the master so (SIGUSR1 in Mesos). Without it the
  // destruction of a Node leaves its tasks running, for the next one to find.
  void stop(const std::string& reason);
  // The machine shuts down: ends every executor gracefully, and then the agent, which keeps its id.
  void stop_with_machine();

  const core::Core& core() const { return *core_; }
  std::string check_core() const { return core_ == nullptr ? "" : core_->check(); }
  // Of its HTTP server.
  const http::Router& routes() const;

 private:
  friend class OperatorApi;
  friend class Views;
  struct Opened;       // what the journal Lane brings back at the start
  struct JournalHome;  // what lives there

  // node_report.cc
  void change_labels(std::string_view changes, const std::function<void(const Status&)>& done);

  // node_trust.cc
  // Whom it answers, by the master's word.
  void take_rights(const mesos::internal::MasterEvent& event);
  void answer_masters_only(bool only);
  // Why a user of this machine may not, if they are one to whom the cluster is not open.
  std::optional<std::string> refuse_outsider(const http::Request& request,
                                             access::Right right) const;
  // What --acls leave to that caller; the pass must outlive it.
  Fence fence(const access::Pass& pass) const { return {pass, *core_, history_}; }
  // The key of its executors' tokens, made by the first release that gives them any.
  void take_executor_keys(const std::string& kept);
  // Whether the request comes from that executor, as far as anybody asks.
  bool is_from_executor(const core::ExecutorKey& key, const http::Request& request) const;

  // node_start.cc
  static void open_when_free(ports::Lane& journal_lane, ports::Disk& disk, const Options& options,
                             std::uint64_t fresh_id, int attempts,
                             const std::function<void(const std::shared_ptr<Opened>&)>& done);
  Status replay(const std::vector<Bytes>& records);
  void opened(const std::shared_ptr<Opened>& opened);
  void checked(const std::vector<core::ContainerFound>& found);
  Status listen();
  void write_endpoint();
  void find_master();
  ImagesOptions images_options() const;
  NetworksOptions networks_options() const;
  ArtifactOptions artifact_options() const;
  std::map<std::string, std::string> environment_of_programs() const;
  void make_launcher();
  // For certificates of tasks; "": there are none.
  std::string identities_directory() const;
  containerizer::Options containerizer_options(const containerizer::Cgroups& cgroups) const;
  void make_writer(const std::shared_ptr<Opened>& opened);

  // node.cc
  void step(core::EventBody body);
  void perform(const core::Effect& effect);
  void perform_master(const core::ToMaster& effect);
  void on_executor_event(core::EventBody body);
  void arm();
  void keep_members();
  void append(const core::Persist& effect);
  void on_durable(std::uint64_t seq, bool is_long);
  void on_master(std::optional<ports::HostPort> master);
  void warn_if_unreachable();  // precondition: a master is known
  void on_event(const mesos::internal::MasterEvent& event);
  void renew_leases(Instant asked);
  void end(const Status& why);

  // node_report.cc
  void subscribe();
  ::mesos::v1::AgentInfo agent_info() const;
  // What there is, with what operations have made of it. Error: what was reserved is there no more.
  Result<resources::Resources> total() const;
  void send_usage();
  // What a task that does not run yet waits for here.
  std::string progress_of(const core::Task& task) const;
  void measure_later();
  void measure_now();
  void measured(Measured result);
  void set_pressure();
  void advertise_features();
  void on_executor_message(const core::ExecutorKey& key, const std::string& data);

  Options options_;
  NodePorts ports_;
  NodeHandler handler_;
  resources::Resources given_;        // by its flags and its machine
  resources::Attributes attributes_;  // with the labels
  resources::Attributes labels_;
  resources::Attributes missing_features_;
  std::optional<Instant> features_tried_at_;
  std::string hostname_;
  std::string boot_id_;
  std::string isolation_;  // what cgroups there are, in words
  ports::Address advertised_;
  Instant started_at_;
  WallTime started_wall_;

  std::unique_ptr<core::Core> core_;
  std::shared_ptr<JournalHome> journal_;  // shared with tasks on its Lane, where it is destroyed
  std::unique_ptr<Removal> removal_;
  std::unique_ptr<Volumes> volumes_;
  std::unique_ptr<Images> images_;
  std::unique_ptr<Networks> networks_;
  std::unique_ptr<Artifacts> artifacts_;
  std::unique_ptr<Sandboxes> sandboxes_;
  std::unique_ptr<Questions> questions_;
  std::unique_ptr<TaskSecrets> secrets_;
  std::unique_ptr<TaskIdentities> identities_;
  std::unique_ptr<TaskCertificates> certificates_;
  std::unique_ptr<Launcher> launcher_;
  std::unique_ptr<Warden> warden_;
  std::unique_ptr<DiskGuard> disk_guard_;
  std::unique_ptr<LoadWatch> load_watch_;
  History history_;
  Counters counters_;
  mesos::Timings image_pulls_;
  Duration recovery_time_;
  std::unique_ptr<ExecutorApi> executor_api_;
  std::unique_ptr<MasterLink> link_;
  std::unique_ptr<Leases> leases_;
  std::unique_ptr<Members> members_;
  std::shared_ptr<TaskNetworks> task_networks_;
  std::unique_ptr<MasterSource> source_;
  std::unique_ptr<http::Server> server_;
  std::unique_ptr<ExecutorSocket> executor_socket_;
  std::unique_ptr<Views> views_;
  std::shared_ptr<Opened> opened_;

  std::optional<ports::HostPort> master_;
  std::optional<ports::HostPort> master_before_;  // the last that was known
  ports::TimerId wake_timer_;
  Instant wake_at_ = Instant::max();
  ports::TimerId measure_timer_;
  bool measuring_ = false;
  Measured last_;
  Measured before_;  // the one before: rates need two
  Instant usage_at_;
  Instant reported_at_;
  std::string why_disk_low_;
  bool masters_only_ = false;
  std::string open_to_;  // access::Book::local
  Bytes executor_key_;
  std::set<std::string> without_token_;  // containers
  bool journal_full_ = false;
  bool machine_stops_ = false;
  bool compacting_ = false;
  bool ended_ = false;
  ports::Scope scope_;
};

}  // namespace synod::agent
