#include "orchestration/controllers/nodes/node_routes.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/controllers/nodes/node_requests.h"
#include "orchestration/controllers/nodes/node_status.h"
#include "orchestration/master/views/fence.h"
#include "orchestration/operations/listing.h"
#include "platform/http/prometheus.h"
#include "platform/ports/entropy.h"

namespace synod::nodes {
namespace {

// For the election of an app scheduler. The command waits 10 s for its answer.
constexpr Duration election_wait = Duration::seconds(8);
constexpr std::int64_t token_lifetime_s = 86'400;
constexpr std::int64_t token_lifetime_s_max = std::int64_t{366} * 86'400;

// Mesos' --acls have a rule for each of the orders that an operation gives.
std::optional<std::string> why_acls_refuse(const access::Pass& pass, const NodeRound& round,
                                           const std::string& agent, bool removes) {
  master::core::DrainAgent cordon{{agent}, {}};
  master::core::DrainAgent drain = cordon;
  drain.drain.ends_tasks = true;
  drain.drain.mark_gone = removes;
  if (!pass.is_fenced()) {
    return std::nullopt;
  }
  const auto why = master::why_fenced(pass, cordon, *round.picture->view);
  return why ? why : master::why_fenced(pass, drain, *round.picture->view);
}

Operation operation_of(const json::Value& body, WallTime now) {
  const auto after = [&](const char* field) {
    return body[field].is_null()
               ? WallTime()
               : WallTime{now.millis + std::min(body[field].as_int(), INT64_MAX / 2)};
  };
  Operation wanted;
  wanted.removes = body["gone"].as_bool() || body["remove"].as_bool();
  wanted.now = body["now"].as_bool();
  wanted.force = body["force"].as_bool();
  wanted.deadline = after("deadline_ms");
  wanted.runs_until = after("grace_ms");
  if (!body["grace_ms"].is_null()) {
    wanted.grace = Duration::millis(body["grace_ms"].as_int());
  }
  return wanted;
}

class NodeRoutes final : public master::Extension {
 public:
  NodeRoutes(const master::ExtensionHost& host, ports::Network& network,
             const master::Options& options, std::shared_ptr<ClusterCa> ca,
             const Companion& companion)
      : host_(host), ca_(std::move(ca)), controller_(host, network, options, ca_) {
    using access::Right;
    const auto on = [&](const char* method, const std::string& path, Right right, Work work) {
      host.router.add(method, path, {right, access::Where::root},
                      host.relayed_to_leader(
                          [this, work](const http::Request& request, http::Responder responder) {
                            serve(work, request, reply_to(std::move(responder)));
                          }));
    };
    const std::string nodes = nodes_route;
    on("GET", nodes, Right::see, &NodeRoutes::list);
    on("POST", nodes, Right::own, &NodeRoutes::configure);
    on("GET", nodes + "/tokens", Right::own, &NodeRoutes::tokens);
    on("POST", nodes + "/tokens", Right::own, &NodeRoutes::create_token);
    on("DELETE", nodes + "/tokens/{id}", Right::own, &NodeRoutes::revoke);
    on("POST", drains_route, Right::own, &NodeRoutes::drain);
    on("DELETE", std::string(drains_route) + "/{key}", Right::own, &NodeRoutes::cancel);
    host.router.describe("POST", drains_route, [](const http::Request& request) {
      const json::Value body = json::parse(request.body).value_or({});
      return http::Action{.subject = std::string(body["agent_id"].as_string()) +
                                     std::string(body["host"].as_string())};
    });
    host.router.add("GET", operations::listing_route, {Right::see, access::Where::behind},
                    host.relayed_to_leader(std::bind_front(&NodeRoutes::list_operations, this)));
    companion_ = companion ? companion(controller_) : nullptr;
  }

  std::vector<Warning> warnings() const override {
    return gather(&Extension::warnings, ca_ == nullptr ? std::vector<Warning>() : ca_->warnings());
  }

  std::string metrics() const override {
    return gather(&Extension::metrics, ca_ == nullptr ? "" : ca_->metrics());
  }

  std::vector<master::Problem> problems() const override {
    const NodeRound* round = controller_.last_round();
    if (round == nullptr) {
      return {};
    }
    return gather(&Extension::problems,
                  {{"ControlPlaneDegraded", control_plane_problem(controller_, *round)},
                   {"PortBlocked", controller_.health().blocked_ports(round->stored.records)},
                   {"ServiceTableStale", controller_.health().stale_tables(round->stored.records)},
                   {"SubnetConflict", subnet_problem(*round)}});
  }

 private:
  using Reply = Controller::Reply;
  using Work = void (NodeRoutes::*)(const http::Request&, const json::Value&, const Reply&);

  template <typename List>
  List gather(List (Extension::*part)() const, List all) const {
    for (const Extension* one : controller_.extensions) {
      std::ranges::move((one->*part)(), std::back_inserter(all));
    }
    return all;
  }

  void serve(Work work, const http::Request& request, const Reply& reply) {
    const auto body = request.body.empty() ? json::Value::object() : json::parse(request.body);
    if (!body || !body->is_object()) {
      reply(http::error_response(400, "the body must be a JSON object"));
    } else {
      (this->*work)(request, *body, reply);
    }
  }

  void list(const http::Request& /*request*/, const json::Value& /*body*/, const Reply& reply) {
    const auto document = [this](const NodeRound& round) {
      return http::json_response(200, json::to_string(nodes_document(controller_, round)));
    };
    if (const NodeRound* round = controller_.last_round()) {
      reply(document(*round));
    } else if (controller_.is_idle()) {
      reply(document({}));
    } else {
      controller_.submit(document, reply);
    }
  }

  void list_operations(const http::Request& request, http::Responder responder) {
    const auto answer = [this, pass = request.pass,
                         reply = reply_to(std::move(responder))](const Result<Bytes>& of_apps) {
      if (controller_.last_round() != nullptr || controller_.is_idle()) {
        return reply(operations::listing(controller_.summaries(), of_apps, pass));
      }
      controller_.submit(
          [=, this](const NodeRound& round) {
            return operations::listing(summaries_of(controller_, round), of_apps, pass);
          },
          reply);
    };
    host_.post_to_apps(operations::listing_route, {}, scope_.wrap(answer));
  }

  void configure(const http::Request& /*request*/, const json::Value& body, const Reply& reply) {
    if (ca_ == nullptr && body["node"].is_null()) {
      return reply(http::error_response(409, "this needs a cluster with TLS"));
    }
    controller_.submit([body](NodeRound& round) { return change_settings(round, body); }, reply);
  }

  void tokens(const http::Request& /*request*/, const json::Value& /*body*/, const Reply& reply) {
    controller_.submit(list_tokens, reply);
  }

  void create_token(const http::Request& /*request*/, const json::Value& body, const Reply& reply) {
    const std::int64_t lifetime_s = body["lifetime_s"].as_int(token_lifetime_s);
    if (lifetime_s < 1 || lifetime_s > token_lifetime_s_max) {
      return reply(http::error_response(400, "a join token lasts from a second to 366 days"));
    }
    ports::Entropy& entropy = host_.lane.entropy();
    const JoinToken token{body["control_plane"].as_bool(),
                          ca_ == nullptr ? "" : ca_->root_key_id().substr(0, JoinToken::ca_size),
                          fmt::format("{:08x}", static_cast<std::uint32_t>(entropy.next())),
                          fmt::format("{:016x}{:016x}", entropy.next(), entropy.next())};
    controller_.submit(
        [=](NodeRound& round) { return add_token(round, token, Duration::seconds(lifetime_s)); },
        reply);
  }

  void revoke(const http::Request& request, const json::Value& /*body*/, const Reply& reply) {
    controller_.submit(
        [id = request.params.at("id")](NodeRound& round) { return revoke_token(round, id); },
        reply);
  }

  void cancel(const http::Request& request, const json::Value& /*body*/, const Reply& reply) {
    const std::string key = request.params.at("key");
    controller_.submit(
        [key, pass = request.pass](NodeRound& round) {
          const auto why = pass.is_fenced()
                               ? master::why_fenced(pass, master::core::ReactivateAgent{{key}},
                                                    *round.picture->view)
                               : std::nullopt;
          return why ? http::error_response(403, *why) : cancel_operation(round, key);
        },
        reply);
  }

  void drain(const http::Request& request, const json::Value& body, const Reply& reply) {
    const std::set<std::string> fields = {"agent_id", "host",      "now",   "grace_ms",   "gone",
                                          "remove",   "lose_data", "force", "deadline_ms"};
    for (const auto& [name, value] : body.members()) {
      if (!fields.contains(name) || (name.ends_with("_ms") && value.as_int(-1) < 0)) {
        return reply(http::error_response(400, "unknown or invalid field \"" + name + "\""));
      }
    }
    const auto submit = [this, pass = request.pass, body, reply](bool keeps_data) {
      controller_.submit(
          [=, this](NodeRound& round) { return begin(round, pass, body, keeps_data); }, reply);
    };
    const bool removes = body["remove"].as_bool();
    if (!(removes || body["gone"].as_bool()) || body["lose_data"].as_bool() ||
        body["agent_id"].is_null()) {
      return submit(false);
    }
    // "gone" gives up the data that is there, but is no consent for a node that has none yet.
    const Instant until = host_.lane.now() + (removes ? election_wait : Duration());
    ask_for_data(std::string(body["agent_id"].as_string()), until, [=](const std::string& why) {
      why.empty() || !removes ? submit(why.empty()) : reply(http::error_response(409, why));
    });
  }

  // `then` gets why the agent must stay; empty if it need not.
  void ask_for_data(const std::string& agent, Instant until,
                    const std::function<void(const std::string&)>& then) {
    check_data(host_, agent, scope_.wrap([=, this](const Result<Bytes>& answer) {
      if (answer || host_.lane.now() >= until) {
        return then(answer ? *answer : answer.error().message);
      }
      host_.lane.after(Duration::millis(250),
                       scope_.wrap([=, this] { ask_for_data(agent, until, then); }));
    }));
  }

  http::Response begin(NodeRound& round, const access::Pass& pass, const json::Value& body,
                       bool keeps_data) const {
    const std::string agent(body["agent_id"].as_string());
    const auto node = find_node(round, agent, std::string(body["host"].as_string()));
    if (!node || (node->agent.empty() && !body["remove"].as_bool())) {
      return http::error_response(404, "there is no such node");
    }
    if (node->agent != agent) {  // its data has not been checked
      return http::error_response(400, "this node has an agent: name it in agent_id");
    }
    Operation wanted = operation_of(body, round.view.wall);
    wanted.keeps_data = keeps_data;
    wanted.by = pass.who().name;
    if (const auto why = why_acls_refuse(pass, round, node->agent, wanted.removes)) {
      return http::error_response(403, *why);
    }
    const Records& records = round.stored.records;
    wanted.certificate = ca_ == nullptr ? "" : ca_->revocable_name_at(node->address);
    if (wanted.certificate.empty() && records.is_managed) {
      wanted.certificate = node_certificate_name(records.nodes.contains(node->host), node->host);
    }
    return begin_operation(round, *node, wanted, body["remove"].as_bool());
  }

  const master::ExtensionHost host_;
  const std::shared_ptr<ClusterCa> ca_;  // nullptr without TLS
  Controller controller_;
  std::shared_ptr<void> companion_;
  ports::Scope scope_;
};

}  // namespace

Controller::Reply reply_to(http::Responder responder) {
  return [shared = std::make_shared<http::Responder>(std::move(responder))](
             http::Response response) { shared->respond(std::move(response)); };
}

std::shared_ptr<master::Extension> make_routes(const master::ExtensionHost& host,
                                               ports::Network& network,
                                               const master::Options& options,
                                               std::shared_ptr<ClusterCa> ca,
                                               const Companion& companion) {
  return std::make_shared<NodeRoutes>(host, network, options, std::move(ca), companion);
}

}  // namespace synod::nodes
