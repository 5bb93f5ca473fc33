#include "orchestration/services/loss_api.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "orchestration/services/explain/protection.h"
#include "orchestration/services/marathon/answers.h"
#include "platform/http/long_answer.h"
#include "platform/http/members.h"

namespace synod::services {
namespace {

// Of the master's /synod/v1/cluster.
std::vector<forecast::Server> servers_in(const json::Value& page) {
  using Role = forecast::Server::Role;
  std::vector<forecast::Server> servers;
  for (const auto& [member, role] :
       {std::pair("agents", Role::agent), std::pair("coordinators", Role::voter),
        std::pair("masters", Role::master), std::pair("schedulers", Role::scheduler)}) {
    for (const json::Value& row : page[member].items()) {
      const std::string_view state = row["state"].as_string();
      const auto address = ports::parse_host_port(std::string(row["address"].as_string()), 0);
      if (address && state != "observer") {
        servers.push_back({role, std::string(row["name"].as_string()), address->host,
                           state != "unreachable",
                           std::string(role == Role::agent ? row["id"].as_string() : ""),
                           std::string(row["hostname"].as_string())});
      }
    }
  }
  return servers;
}

// "; nodes: a1, a2"
std::string known_names(const std::string& kind,
                        const std::vector<forecast::FailureDomain>& domains) {
  constexpr std::size_t named_max = 20;
  std::string text;
  for (std::size_t i = 0; i < std::min(domains.size(), named_max); ++i) {
    text += (i == 0 ? "; " + kind + ": " : ", ") + domains[i].name;
  }
  return domains.size() <= named_max
             ? text
             : text + " and " + std::to_string(domains.size() - named_max) + " more";
}

}  // namespace

void LossApi::serve(http::Router& router, access::Voucher vouch) {
  vouch_ = std::move(vouch);
  router.add(
      "GET", "/synod/v1/plan/loss", {access::Right::see, access::Where::behind},
      [this](const http::Request& request, http::Responder responder) {
        const Api::LeaderStatus now = leader_status_();
        if (!now.leads) {
          responder.respond(operations::refer_to_leader(now, request));
          return;
        }
        const auto to = std::make_shared<http::Responder>(std::move(responder));
        if (request.query.contains("of")) {
          tell_loss(query_of(request, "of"), sight_of(request.pass), to);
        } else {
          update_survey([this, sees = sight_of(request.pass), to] { tell_survey(sees, to); });
        }
      });
}

SeesApp LossApi::sight_of(const access::Pass& pass) const {
  return [this, reach = std::make_shared<Reach>(pass)](const std::string& app) {
    const auto entry = core_.apps().find(app);
    return entry == core_.apps().end() ? reach->sees(app) : reach->sees(entry->second);
  };
}

void LossApi::look(Looked then) {
  looking_.push_back(std::move(then));
  if (looking_.size() == 1) {
    ask_for_servers();
  }
}

void LossApi::ask_for_servers() {
  const auto go_on = [this](const std::optional<Servers>& servers) {
    for (const Looked& then : std::exchange(looking_, {})) {
      if (servers) {
        snapshots_.get(forecast::Freshness::current,
                       [then, servers](const auto& snapshot) { then(snapshot, *servers); });
      } else {
        then(nullptr, {});
      }
    }
  };
  const auto master = ports::parse_host_port(leader_status_().master, 0);
  if (!master) {
    go_on(std::nullopt);
    return;
  }
  http::Request request;
  request.target = "/synod/v1/cluster?servers_only=true";
  http::sign(&request.headers, vouch_, access::of_the_cluster());
  http::CallOptions within;
  within.timeout = Duration::seconds(5);
  const auto hear = [this, go_on](const Result<http::Response>& response) {
    std::optional<Servers> servers;
    if (response && response->status == 200) {
      const auto page = json::parse(
          response->body, {.size_bytes_max = response->body.size(), .values_max = SIZE_MAX});
      servers = page ? std::optional(servers_in(*page)) : std::nullopt;
    }
    // On a later turn, since the next request replaces this one.
    lane_.after(Duration(), scope_.wrap([go_on, servers] { go_on(servers); }));
  };
  call_ = http_.request(*master, std::move(request), within, scope_.wrap(hear));
}

void LossApi::tell_loss(const std::string& name, const SeesApp& sees, const Reply& to) {
  look([this, name, sees, to](const forecast::SnapshotPtr& snapshot, const Servers& servers) {
    if (snapshot == nullptr) {
      to->respond(refusal(503, "no master has answered"));
      return;
    }
    const auto topology = std::make_shared<forecast::Topology>(topology_of(servers, *snapshot));
    const forecast::FailureDomain* domain = topology->find(name);
    if (domain == nullptr) {
      to->respond(refusal(422, "there is no node or zone named '" + name + "'" +
                                   known_names("nodes", topology->nodes) +
                                   known_names("zones", topology->zones)));
      return;
    }
    const auto run =
        std::make_shared<forecast::LossForecast>(core_, snapshot, std::vector{domain->agents});
    turns_.run([this, topology, domain, run, sees, to] {
      lane_.working_on("the forecast of a loss");
      if (run->step()) {
        return true;
      }
      const forecast::Loss& loss = run->losses().front();
      std::string head =
          json::to_string(loss_summary(*topology, *domain, loss, sees)
                              .set("volumes", volumes_at_risk_view(core_, domain->agents, sees))
                              .set("stateful", stateful_apps(core_, sees)));
      head.back() = ',';
      http::answer_at_length(turns_, http::json_response(200, ""), std::move(*to),
                             [run, sees, before = head + "\"apps\":[", comma = "",
                              next = loss.apps.begin()](Bytes& text) mutable {
                               text += std::exchange(before, "");
                               if (next == run->losses().front().apps.end()) {
                                 text += "]}";
                                 return false;
                               }
                               if (sees(next->first)) {
                                 text += std::exchange(comma, ",");
                                 text +=
                                     json::to_string(app_loss_row(next->first, next->second, sees));
                               }
                               ++next;
                               return true;
                             });
      return false;
    });
  });
}

void LossApi::tell_survey(const SeesApp& sees, const Reply& to) {
  to->respond(survey_ ? answer(200, survey_view(*survey_, sees)
                                        .set("on_one_node", apps_on_one_node(core_, sees))
                                        .set("stateful", stateful_apps(core_, sees)))
                      : refusal(503, "no master has answered"));
}

void LossApi::update_survey(std::function<void()> then) {
  waiting_.push_back(std::move(then));
  if (!is_surveying_) {
    begin_survey();
  }
}

void LossApi::begin_survey() {
  is_surveying_ = true;
  const auto done = [this, served = std::exchange(waiting_, {})] {
    // A larger cluster is asked about less often.
    const auto nodes = static_cast<std::int64_t>(servers_.size());
    metrics_due_ = lane_.now() + std::max(Duration::seconds(10), Duration::millis(120) * nodes);
    is_surveying_ = false;
    for (const auto& then : served) {
      then();
    }
    if (!waiting_.empty() && !is_surveying_) {
      begin_survey();
    }
  };
  look([this, done](const forecast::SnapshotPtr& snapshot, const Servers& servers) {
    make_survey(snapshot, servers, done);
  });
}

void LossApi::make_survey(const forecast::SnapshotPtr& snapshot, const Servers& servers,
                          const std::function<void()>& done) {
  const forecast::Basis basis(core_, snapshot);
  const bool is_same = basis.is_same(basis_) && servers == servers_;
  basis_ = basis;
  servers_ = servers;
  if (snapshot == nullptr) {
    survey_.reset();
  }
  if (snapshot == nullptr || is_same) {
    done();
    return;
  }
  const auto topology = std::make_shared<forecast::Topology>(topology_of(servers, *snapshot));
  std::vector<forecast::AgentIds> lost(
      std::from_range, std::views::transform(topology->nodes, &forecast::FailureDomain::agents));
  const auto run = std::make_shared<forecast::LossForecast>(core_, snapshot, std::move(lost));
  turns_.run([this, topology, run, done] {
    lane_.working_on("the forecast of each node's loss");
    if (run->step()) {
      return true;
    }
    survey_ = Survey{std::move(*topology), run->take_losses()};
    critical_ = critical_nodes(*survey_, [](const std::string&) { return true; });
    done();
    return false;
  });
}

void LossApi::write_metrics(http::MetricsWriter& out) {
  if (!is_surveying_ && lane_.now() >= metrics_due_) {
    begin_survey();
  }
  if (!survey_) {
    return;
  }
  out.gauge("synod_survives_node_loss", "1 if everything is restored after any one node's loss.")
      .add(std::ranges::all_of(critical_, [](const auto& one) { return one.second.empty(); }));
  auto family = out.gauge("synod_critical_nodes", "Nodes whose loss would not be restored.");
  for (const auto& [cause, nodes] : critical_) {
    family.add({{"cause", cause}}, nodes.size());
  }
}

}  // namespace synod::services
