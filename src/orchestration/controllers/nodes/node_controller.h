// The nodes, as one subject of the leading master's runner. Each round reads the records and the
// ensemble's members, applies the requests that wait, and asks the core.
//
// A cluster that is not managed has rounds only during an operation.
//
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/controllers/nodes/core/decide.h"
#include "orchestration/controllers/nodes/health_monitor.h"
#include "orchestration/controllers/nodes/node_steps.h"
#include "orchestration/controllers/nodes/stored_nodes.h"
#include "orchestration/master/model/options.h"
#include "orchestration/master/views/coordinators.h"
#include "orchestration/operations/runner.h"
#include "platform/http/server.h"

namespace synod::nodes {

inline constexpr std::uint16_t node_peer_port = 2888;

// What a node's agent last said.
struct NodeReport {
  Instant at;
  WallTime backup_at;
  std::string problem;
};

struct NodeRound {
  StoredNodes stored;
  std::string members;  // the text of /zookeeper/config
  std::shared_ptr<const master::Picture> picture;
  View view;
  std::vector<std::string> subnet_conflicts = {};  // hosts that use another node's subnet
};

class Controller final : public operations::Controller {
 public:
  // May change round.stored, and may be called again if that cannot be written.
  using Request = std::function<http::Response(NodeRound& round)>;
  using Reply = std::function<void(http::Response)>;

  Controller(const master::ExtensionHost& host, ports::Network& network,
             const master::Options& options, std::shared_ptr<ClusterCa> ca);

  // The reply follows the write.
  void submit(Request request, Reply reply);

  // nullptr unless it is recent.
  const NodeRound* last_round() const;
  // The cluster is known to need no rounds.
  bool is_idle() const { return is_idle_; }
  const HealthMonitor& health() const { return health_; }
  const Timers& timers() const { return timers_; }
  // What the operation waits for; empty if nothing is known.
  std::string note_of(const std::string& key) const;
  // Paths of the apps that the operation moves.
  std::set<std::string> moving(const std::string& key) const;
  // Why operations have ended early, by key.
  const std::map<std::string, std::string>& refusals() const { return refusals_; }
  std::vector<operations::Summary> summaries() const override;
  // Why the last reconfiguration failed for good; empty if it did not.
  const std::string& reconfiguration_problem() const { return reconfiguration_problem_; }

  std::map<std::string, NodeReport> reports;                    // by host
  std::vector<const operations::Controller*> other_operations;  // are listed with its own
  std::vector<const master::Extension*> extensions;  // and their warnings, metrics and problems

 private:
  struct Waiting {
    Request request;
    Reply reply;
  };
  using Observed = std::function<void(Status)>;

  void observe(const std::string& subject, ports::Scope& scope, const Observed& done) override;
  void read_members(ports::Scope& scope, const Observed& done);
  void probe(ports::Scope& scope, const Observed& done);
  void observe_servers();
  operations::Decision decide(const std::string& subject,
                              const operations::Progress& progress) override;
  void review_operations(const operations::Progress& progress);
  void add_steps(const Decision& next, const operations::Progress& progress,
                 operations::Decision* decision) const;
  void add_reconfiguration(const Reconfiguration& change, operations::Decision* decision);
  void on_failure(const std::string& subject, const Error& error) override;

  const master::ExtensionHost host_;
  ports::Network& network_;
  const zkclient::ConnectString zk_;
  const std::shared_ptr<ClusterCa> ca_;  // nullptr without TLS
  std::vector<ports::HostPort> probed_;
  std::unique_ptr<master::Coordinators> coordinators_;
  bool has_probed_ = false;
  bool is_idle_ = false;
  NodeRound round_;  // under way; without a picture if there is nothing to decide
  std::optional<std::int32_t> version_;  // of its records
  std::optional<NodeRound> last_;
  std::vector<Waiting> waiting_;
  std::vector<Waiting> taken_;  // by the round under way
  Timers timers_;
  std::map<std::string, Sequence> checks_;  // by operation, as of the last decision
  std::map<std::string, Sequence> steps_;
  std::map<std::string, std::string> refusals_;
  std::string reconfiguration_problem_;
  HealthMonitor health_;
  PeerCheck peer_check_;
  operations::ZnodeStore store_;
  operations::Runner runner_;
};

// "10.0.0.1" of "10.0.0.1:5050".
std::string host_of_address(const std::string& address);

}  // namespace synod::nodes
