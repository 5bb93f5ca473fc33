#include "server/roles/moved_control_plane.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "coordination/coordinator/config/zoo_config.h"
#include "coordination/zkclient/connect_string.h"
#include "orchestration/controllers/nodes/join_token.h"
#include "server/config/coordinators_file.h"
#include "server/config/installed.h"
#include "server/node/moved_route.h"
#include "server/processes/join_start.h"
#include "server/roles/node_role.h"
#include "server/roles/secure_setup.h"
#include "server/session/cluster_file.h"

namespace synod::cli {
namespace {

constexpr Duration return_timeout = Duration::seconds(30);

// Returns whether it has taken the call.
bool tell_of_move(Session& session, const NodePaths& paths, const std::string& node) {
  http::Request request;
  request.method = "POST";
  request.target = moved_route;
  session.reach_members_by(paths.certificate);
  const auto answer =
      session.call(ports::to_string(ports::HostPort{node, 5051}), request, Duration::seconds(3));
  session.reach_members_by("");
  return answer && answer->status == 204;
}

bool has_lost_control_plane(ports::Disk& disk, const NodePaths& paths, const json::Value& role) {
  const std::string zk =
      paths.has_units()
          ? with_kept_coordinators(installed_zk(disk), installed_work_dirs())
          : with_kept_coordinators(read_cluster_file(disk, paths.directory).value_or({}).zk,
                                   {paths.directory + "/a1"});
  const auto known = zkclient::parse_connect_string(zk);
  const auto members = coordinator::parse_members(std::string(role["members"].as_string()));
  return known && members && !members->servers.empty() &&
         std::ranges::none_of(members->servers, [&known](const coordinator::ServerLine& server) {
           return std::ranges::contains(known->servers, server.peer.host, &ports::HostPort::host);
         });
}

}  // namespace

Status call_other_nodes(Session& session, const NodePaths& paths, const std::string& host) {
  SecureSetup setup(session, paths, host);
  session.show({});
  SYNOD_TRY_ASSIGN(const json::Value listed, setup.ask(nodes::nodes_route));
  std::set<std::string> awaited;
  std::set<std::string> missing;
  for (const json::Value& machine : listed["machines"].items()) {
    if (const std::string node(machine["host"].as_string()); node != host) {
      (tell_of_move(session, paths, node) ? awaited : missing).insert(node);
    }
  }
  Deadline deadline = session.deadline(return_timeout);
  while (!awaited.empty() && !deadline.has_passed() && session.wait(Duration::millis(500))) {
    const json::Value view = setup.ask("/synod/v1/cluster").value_or({});
    for (const json::Value& agent : view["agents"].items()) {
      const std::string_view state = agent["state"].as_string();
      const auto at = ports::parse_host_port(std::string(agent["address"].as_string()), 0);
      if (at && (state == "active" || state == "draining" || state == "deactivated")) {
        awaited.erase(at->host);
      }
    }
  }
  missing.merge(awaited);
  return missing.empty()
             ? Status()
             : Error{
                   ErrorCode::unreachable,
                   fmt::format("this node serves, but {} did not follow. Run there: synod join {}",
                               fmt::join(missing, ", "), host)};
}

Status follow_moved_control_plane(Session& session, const NodePaths& paths, const std::string& host,
                                  const json::Value& role) {
  if (!has_lost_control_plane(session.machine().disk(), paths, role)) {
    return {};
  }
  SYNOD_TRY(take_role(session, paths, host, role, true));
  return paths.has_units()
             ? run_program(session, {"systemctl", "try-restart", "synod-ingress.service"})
             : Status();
}

}  // namespace synod::cli
