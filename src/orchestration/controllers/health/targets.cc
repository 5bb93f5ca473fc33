#include "orchestration/controllers/health/targets.h"

#include <fmt/format.h>

#include "orchestration/controllers/nodes/node_routes.h"
#include "orchestration/master/views/fence.h"
#include "orchestration/master/views/health.h"
#include "orchestration/master/views/overview_rows.h"
#include "platform/base/text/strings.h"
#include "platform/http/prometheus.h"

namespace synod::health {
namespace {

constexpr char coordinator_metrics_route[] = "/synod/v1/monitoring/coordinators/";

http::Response targets_of(const master::Moment& moment, const http::Request& /*request*/) {
  json::Value groups = json::Value::array();
  const auto add = [&groups](const std::string& address, json::Value labels) {
    groups.push(json::Value::object(
        {{"targets", json::Value::array().push(address)}, {"labels", std::move(labels)}}));
  };
  // Prometheus keeps the last list of a master that is down. `via` keeps its series apart.
  const auto relay = [&add, leader = address_of(moment.self)](
                         const char* job, const std::string& name, const std::string& path) {
    add(leader,
        json::Value::object(
            {{"job", job}, {"instance", name}, {"via", leader}, {"__metrics_path__", path}}));
  };
  std::vector<master::Server> servers = master::missing_servers(moment);
  std::ranges::copy(moment.picture->schedulers, std::back_inserter(servers));
  for (const master::Identity& one : moment.picture->masters) {
    servers.push_back({master::Server::Role::master, address_of(one)});
  }
  for (const master::Server& one : servers) {
    add(one.address, json::Value::object(
                         {{"job", one.role == master::Server::Role::master ? "synod-master"
                                                                           : "synod-scheduler"}}));
  }
  for (const master::CoordinatorView& one : moment.coordinators) {
    relay("synod-coordinator", to_string(one.endpoint),
          coordinator_metrics_route + to_string(one.endpoint));
  }
  for (const auto& agent : moment.picture->view->agents) {
    const std::string path = "/synod/v1/agents/" + agent->id.value + "/metrics";
    relay("synod-agent", master::name_of(*agent), path);
    relay("synod-ingress", master::name_of(*agent), path + "/ingress");
  }
  return http::json_response(200, json::to_string(groups));
}

// The numbers of `mntr`, under the names of the admin server's /metrics.
http::Response coordinator_metrics(const master::Moment& moment, const http::Request& request) {
  for (const master::CoordinatorView& one : moment.coordinators) {
    if (to_string(one.endpoint) != request.params.at("address") || one.mntr == nullptr) {
      continue;
    }
    std::string text;
    for (const std::string_view line : text::split(*one.mntr, '\n')) {
      const auto parts = text::split(line, '\t');
      if (parts.size() == 2 && line.starts_with("zk_") && parts[0] != "zk_synod_digest" &&
          json::parse(parts[1]).value_or({}).is_number()) {
        text += fmt::format("{} {}\n", parts[0].substr(3), parts[1]);
      }
    }
    return http::metrics_response(std::move(text));
  }
  return http::text_response(404, "No such coordinator answers mntr");
}

}  // namespace

void serve_targets(const master::ExtensionHost& host) {
  const auto on = [&host](const std::string& path, auto page) {
    const http::Handler at_leader =
        host.relayed_to_leader([&host, page](const http::Request& request, http::Responder to) {
          host.assess([page, request, reply = nodes::reply_to(std::move(to))](
                          const master::Moment& moment) { reply(page(moment, request)); });
        });
    host.router.add("GET", path, {access::Right::see, access::Where::root},
                    [at_leader](http::Request request, http::Responder to) {
                      if (const auto why = master::why_metrics_fenced(request.pass)) {
                        return to.respond(http::text_response(403, *why));
                      }
                      // Relayed like the console's requests: a client may drop its token at a
                      // redirect.
                      request.headers.set("X-Synod-Console", "1");
                      at_leader(std::move(request), std::move(to));
                    });
  };
  on("/synod/v1/monitoring/targets", targets_of);
  on(std::string(coordinator_metrics_route) + "{address}", coordinator_metrics);
}

}  // namespace synod::health
