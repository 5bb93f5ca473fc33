// The node controller of the leading master. In each round it reads the records and the ensemble's
// members, applies the requests that wait, and carries out what
// orchestration/controllers/nodes/core decides.
//
// Every write is conditional on what the round has read, so a deposed leader changes nothing that
// its successor has changed. A cluster that is not managed has rounds only during an operation.
//
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordination/zkclient/client.h"
#include "orchestration/controllers/nodes/core/decide.h"
#include "orchestration/master/views/coordinators.h"
#include "platform/http/server.h"
#include "server/node/node_steps.h"
#include "server/node/stored_nodes.h"

namespace synod::cli {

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
  nodes::View view;
};

class NodeController {
 public:
  // May change round.stored, and may be called again if that cannot be written.
  using Request = std::function<http::Response(NodeRound& round)>;
  using Reply = std::function<void(http::Response)>;

  NodeController(const master::ExtensionHost& host, ports::Network& network,
                 zkclient::ConnectString zk, std::shared_ptr<ClusterCa> ca);

  // The reply follows the write.
  void submit(Request request, Reply reply);

  // nullptr unless it is recent.
  const NodeRound* last_round() const;
  // The cluster is known to need no rounds.
  bool is_idle() const { return is_idle_.value_or(false); }
  const nodes::Timers& timers() const { return timers_; }
  const NodeSteps& steps() const { return steps_; }
  // Why the last reconfiguration failed for good; empty if it did not.
  const std::string& reconfiguration_problem() const { return reconfiguration_problem_; }

  std::map<std::string, NodeReport> reports;  // by host

 private:
  struct Waiting {
    Request request;
    Reply reply;
  };
  struct Read {
    NodeRound round;
    std::optional<std::int32_t> version;
    std::int64_t members_version = 0;
  };

  void tick();
  void begin_round();
  void read_members(const std::shared_ptr<Read>& read);
  void probe(const std::shared_ptr<Read>& read);
  void finish_round(Read& read);
  void write(const Read& read, const std::function<void(Status)>& done);
  void reconfigure(const Read& read, const nodes::Reconfiguration& change);
  void end_round(bool again);
  void fail_round(const std::string& why);
  std::string record_path() const;

  const master::ExtensionHost host_;
  ports::Network& network_;
  const zkclient::ConnectString zk_;
  NodeSteps steps_;
  std::unique_ptr<zkclient::Client> client_;
  std::vector<ports::HostPort> probed_;
  std::unique_ptr<master::Coordinators> coordinators_;
  bool has_probed_ = false;
  std::optional<bool> is_idle_;
  std::optional<Instant> round_began_;
  bool is_wanted_again_ = false;
  std::optional<NodeRound> last_;
  std::vector<Waiting> waiting_;
  std::vector<Waiting> taken_;  // by the round under way
  nodes::Timers timers_;
  std::string reconfiguration_problem_;
  ports::Scope round_;
  ports::Scope scope_;
};

// "10.0.0.1" of "10.0.0.1:5050".
std::string host_of_address(const std::string& address);

}  // namespace synod::cli
