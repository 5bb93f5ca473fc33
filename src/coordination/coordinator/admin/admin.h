// The admin server: what orchestrators, monitors and people ask over HTTP.
//
//   GET /health             200 while the process works: restart it if this fails (liveness)
//   GET /ready              200 while clients are served here, else 503 and why (readiness)
//   GET /metrics            Prometheus' text format
//   GET /commands/NAME      as ZooKeeper's AdminServer: monitor, ruok, is_read_only, ... as JSON
//   GET /commands           the list of them
//   GET /commands/snapshot  the state, as a file that ZooKeeper loads
//   POST /commands/shed_connections {"percentage": N}
//
// Source   Apache ZooKeeper 3.9.5, org.apache.zookeeper.server.admin.Commands.
// Threads  Confined to the Lane of its Edge.
// Memory   Borrows the Edge's answers; one rendering a request.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coordination/coordinator/edge/edge.h"
#include "coordination/coordinator/zookeeper/four_letter.h"
#include "platform/http/audit.h"
#include "platform/http/router.h"
#include "platform/http/server.h"
#include "platform/ports/network.h"

namespace synod::coordinator {

// A snapshot in ZooKeeper's own form, in pieces of about a MiB.
struct ForeignSnapshot {
  Zxid last;
  std::vector<Bytes> pieces;
  bool has_cluster_state = false;  // see holds_cluster_state()
};
using SnapshotTaken = std::function<void(Result<ForeignSnapshot>)>;

struct AdminOptions {
  // Monitors alone are served: /metrics, /health and /ready.
  bool only_metrics = false;
  std::string commands_url = "/commands";
  ports::Tls tls;
  // Closes about so many of a hundred client connections of all edges, and tells how many.
  std::function<void(unsigned percent, std::function<void(std::size_t)> done)> shed;
  // Takes one of the state that has the transaction, or of a later one; answers on the edge's Lane.
  // Empty: there are none to be had.
  std::function<void(Zxid, SnapshotTaken)> take_snapshot;
  Duration snapshot_interval;  // at least, between two
};

class Admin {
 public:
  Admin(Edge& edge, ports::Network& network, AdminOptions options);

  Status listen(const ports::Address& at) { return server_.listen(at); }
  ports::Address address() const { return server_.address(); }
  const http::Router& routes() const { return router_; }

 private:
  using Page = http::Response (Admin::*)();
  // Who may do more than look: what the root's ACL says.
  Result<access::Pass, http::Response> guard(const http::Request& request,
                                             const access::Need& need);
  void add_routes();
  void add_commands();
  http::Response health();
  http::Response ready();
  http::Response list_commands();
  http::Response command(std::string_view name);
  void give_snapshot(const http::Request& request, http::Responder responder);
  void shed(const http::Request& request, http::Responder responder);

  Edge& edge_;
  AdminOptions options_;
  bool has_cluster_state_ = false;  // as the last snapshot showed
  bool takes_snapshot_ = false;
  std::optional<Instant> snapshot_at_;
  http::Audit audit_;  // into the server's log
  http::Router router_;
  http::Server server_;
};

// Prometheus' text of what mntr says.
std::string metrics_text(const EdgeFacts& facts, const EdgeOptions& options);

}  // namespace synod::coordinator
