#include "server/node/probe_route.h"

#include "orchestration/controllers/nodes/join_token.h"
#include "orchestration/controllers/nodes/prober.h"
#include "orchestration/rights/doors.h"
#include "server/session/stale_mark.h"
#include "server/session/tunnel_peers.h"

namespace synod::cli {
namespace {

bool is_from_control_plane(const http::Request& request) {
  return request.peer.has_node_certificate &&
         rights::name_in_subject(request.peer.certificate_subject)
             .starts_with(nodes::node_certificate_name(true, ""));
}

// The package's ingress has its directory beside the agent's.
std::vector<std::string> stale_servers(const std::string& work_dir, WallTime now) {
  std::vector<std::string> servers;
  if (has_stale_mark(work_dir, now)) {
    servers.emplace_back("data plane");
  }
  if (has_stale_mark(work_dir.substr(0, work_dir.rfind('/')) + "/ingress", now)) {
    servers.emplace_back("ingress");
  }
  return servers;
}

}  // namespace

void add_probe_route(ports::Network& network, agent::Options* options) {
  options->also_serves = [&network, others = options->also_serves, work_dir = options->work_dir](
                             ports::Lane& lane, http::Router& router) -> std::shared_ptr<void> {
    const auto prober = std::make_shared<nodes::Prober>(lane, network);
    prober->serve(
        router, is_from_control_plane,
        [&lane, work_dir] { return stale_servers(work_dir, lane.wall()); },
        std::bind_front(has_tunnel_peer, work_dir));
    using Both = std::pair<std::shared_ptr<void>, std::shared_ptr<void>>;
    return std::make_shared<Both>(prober, others ? others(lane, router) : nullptr);
  };
}

}  // namespace synod::cli
