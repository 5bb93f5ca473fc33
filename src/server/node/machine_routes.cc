#include "server/node/machine_routes.h"

#include <fmt/format.h>

#include <algorithm>

#include "coordination/coordinator/config/workloads.h"
#include "coordination/coordinator/config/zoo_config.h"
#include "orchestration/controllers/health/extension.h"
#include "orchestration/controllers/nodes/machines.h"
#include "orchestration/controllers/nodes/node_requests.h"
#include "orchestration/controllers/nodes/node_routes.h"
#include "orchestration/controllers/upgrade/routes.h"
#include "orchestration/controllers/upgrade/test_task.h"
#include "orchestration/rights/doors.h"
#include "platform/access/secrets.h"
#include "platform/machine/crypto/certificate_facts.h"
#include "server/config/content.h"
#include "server/config/expiry.h"
#include "server/config/secret_file.h"
#include "server/node/cluster_ca.h"
#include "server/node/issuer.h"
#include "server/node/node_file.h"
#include "server/node/standing_route.h"

namespace synod::cli {
namespace {

// As for certificates: about 50 requests a second in a large cluster.
constexpr std::int64_t role_poll_ms_min = 2000;
constexpr std::int64_t role_poll_ms_each = 20;
constexpr std::int64_t backup_interval_ms = std::int64_t{3600} * 1000;
constexpr std::size_t problem_size_max = 300;
constexpr std::uint16_t node_agent_port = 5051;

http::Response document_response(const json::Value& body) {
  return http::json_response(200, json::to_string(body));
}

bool has_agent_at(const master::Picture& picture, const std::string& host) {
  return std::ranges::any_of(picture.view->agents, [&host](const auto& agent) {
    return agent->info->ip == host && agent->state == master::core::AgentView::State::connected;
  });
}

// A new coordinator must not open a cluster to tasks that the operator has not opened.
bool own_coordinator_admits_tasks(const std::string& certificate) {
  const NodePaths installed("");
  const NodePaths own = certificate == installed.certificate
                            ? installed
                            : NodePaths(certificate.substr(0, certificate.rfind('/')));
  const auto config = coordinator::parse_zoo_config(read_content(own.zoo_config).value_or(""));
  return config && coordinator::admits_workloads(config->auth);
}

http::Response begin_leaving(nodes::NodeRound& round, const std::string& host,
                             const std::string& name, bool now, bool keeps_data) {
  const nodes::NamedNode node =
      nodes::find_node(round, "", host).value_or(nodes::NamedNode{"", host, host, ""});
  return nodes::begin_operation(
      round, node, {.certificate = name, .removes = true, .now = now, .keeps_data = keeps_data},
      true);
}

// Only its owner reads it: the URL may hold a secret.
health::KeptFile webhook_file(const master::Options& options) {
  const auto directory = options.flags.find("work_dir");
  if (directory == options.flags.end() || directory->second.empty()) {
    return {"", [](const std::string&) { return Status(); }};
  }
  const std::string path = directory->second + "/webhook.json";
  return {read_secret(path), [path](const std::string& text) { return write_secret(path, text); }};
}

}  // namespace

void add_node_controller(ports::Network& network, master::Options* options) {
  const auto copy = std::make_shared<const master::Options>(*options);
  options->extensions.emplace_back([&network, copy](const master::ExtensionHost& host) {
    if (!copy->tls.enabled()) {
      return nodes::make_routes(host, network, *copy);
    }
    const auto ca = make_cluster_ca(host, network, copy->zk, copy->tls);
    return nodes::make_routes(host, network, *copy, ca, [&](nodes::Controller& controller) {
      return std::make_shared<MachineRoutes>(host, network, *copy, controller, *ca);
    });
  });
  options->extensions.emplace_back([&network, copy](const master::ExtensionHost& host) {
    return health::make_extension(host, network, *copy, webhook_file(*copy));
  });
}

MachineRoutes::MachineRoutes(const master::ExtensionHost& host, ports::Network& network,
                             const master::Options& options, nodes::Controller& controller,
                             MachineCa& ca)
    : master_(host),
      lane_(host.lane),
      path_(options.zk.path),
      login_(options.zk.digest),
      certificate_(options.tls.certificate_path),
      socket_(options.own_socket),
      secret_keys_(options.secret_keys),
      controller_(controller),
      ca_(ca),
      upgrade_(host, options, controller),
      duties_(host, options, controller),
      // A kept connection would pass a firewall that admits no new one.
      client_(host.lane, network, {.tls = options.tls, .idle_connections_max = 0}),
      socket_client_(host.lane, network) {
  upgrade::add_routes(host, controller, upgrade_);
  controller.other_operations.push_back(&upgrade_);
  controller.extensions.push_back(&upgrade_);
  // Callers show a join token or a node certificate, which the handlers check.
  const access::Need open{access::Right::see, access::Where::open};
  const std::string nodes = nodes::nodes_route;
  host.router.add("GET", nodes + "/ca", open, [this](const http::Request&, http::Responder to) {
    std::string roots;
    const auto own = machine::certificates_in(ca_.trusted());
    for (const machine::CertificateFacts& one : own) {
      roots += one.is_root ? one.pem : "";
    }
    http::Response response = http::text_response(200, roots);
    response.headers.set(master_address_header, own.empty() ? "" : joined_address(own.front()));
    to.respond(std::move(response));
  });
  add_standing_route(host, controller, ca, login_);
  host.router.add("POST", nodes + "/join", open,
                  host.on_leader([this](const http::Request& request, http::Responder to) {
                    join(request, nodes::reply_to(std::move(to)));
                  }));
  host.router.add("POST", nodes + "/self", open,
                  host.on_leader([this](const http::Request& request, http::Responder to) {
                    serve_node(request, nodes::reply_to(std::move(to)));
                  }));
  host.router.describe("POST", nodes + "/join", [](const http::Request& request) {
    const json::Value body = json::parse(request.body).value_or({});
    return http::Action{.subject =
                            nodes::parse_join_token(body["token"].as_string()).value_or({}).id};
  });
  host.router.describe("POST", nodes + "/self", [](const http::Request& request) {
    const json::Value body = json::parse(request.body).value_or({});
    return http::Action{.changes = body["leave"].as_bool() || body["details"].as_bool(),
                        .subject = std::string(body["host"].as_string())};
  });
}

void MachineRoutes::join(const http::Request& request, const Reply& reply) {
  const json::Value body = json::parse(request.body).value_or({});
  const auto token = nodes::parse_join_token(body["token"].as_string());
  const std::string host(body["host"].as_string());
  if (!token || !request.by_tls) {
    return reply(http::error_response(400, token ? "use HTTPS" : token.error().message));
  }
  // Otherwise a token would get a certificate for any machine.
  if (host != request.peer.address.host) {
    return reply(http::error_response(
        400, fmt::format("this machine's address is {}, but its packets arrive from {}: nodes must "
                         "reach each other without NAT",
                         host, request.peer.address.host)));
  }
  const auto admit = [=](nodes::NodeRound& round) {
    return nodes::admit_node(round, *token, host);
  };
  // Strangers cause no round.
  if (const nodes::NodeRound* last = controller_.last_round();
      last != nullptr && !last->stored.tokens.contains(token->id)) {
    nodes::NodeRound copy;
    return reply(admit(copy));
  }
  controller_.submit(admit, [=, this](const http::Response& admitted) {
    if (admitted.status != 200) {
      return reply(admitted);
    }
    const std::string name = nodes::node_certificate_name(token->is_control_plane, host);
    const std::string key(body["public_key"].as_string());
    ca_.enroll(host, body, [=, this](const Result<CaRecord>& record) {
      const auto issued =
          record ? Issuer{*record, login_, lane_.wall()}.for_node(name, host, key) : record.error();
      if (!issued) {
        return reply(ca_refusal(issued.error()));
      }
      lane_.log().info("nodes", "{} has joined with the token {}", host, token->id);
      reply(document_response(json::Value::object({{"certificates", *issued}})));
    });
  });
}

void MachineRoutes::serve_node(const http::Request& request, const Reply& reply) {
  const json::Value body = json::parse(request.body).value_or({});
  const std::string host(body["host"].as_string());
  const std::string name = rights::name_in_subject(request.peer.certificate_subject);
  const nodes::NodeRound* round = controller_.last_round();
  if (round == nullptr || !round->stored.records.is_managed) {
    return reply(controller_.is_idle()
                     ? http::error_response(409, "this cluster does not manage its nodes")
                     : http::error_response(503, "the node controller is starting"));
  }
  const bool is_own = name == nodes::node_certificate_name(true, host) ||
                      (name == nodes::node_certificate_name(false, host) &&
                       !round->stored.records.nodes.contains(host));
  if (!request.peer.has_node_certificate || !is_own) {
    return reply(http::error_response(403, "This needs the certificate that the node joined with"));
  }
  if (body["leave"].as_bool()) {
    return leave(*round, name, body, reply);
  }
  if (body["probe"].as_bool()) {
    return probe(host, reply);
  }
  if (body["test_task"].is_string()) {
    return relay_test_task(*round, body, reply);
  }
  if (const json::Value& report = body["report"]; report.is_object()) {
    controller_.reports[host] = {
        lane_.now(), WallTime{report["backup_at_ms"].as_int()},
        std::string(report["problem"].as_string().substr(0, problem_size_max))};
  }
  json::Value role = role_of(*round, host, body["details"].as_bool());
  if (body["report"].is_object()) {
    role.set("upgrade", upgrade_.exchange(host, body["upgrade"]));
    role.set("duties", duties_.exchange(host, body["duties"]));
  } else {
    role.set("registered",
             controller_.reports.contains(host) && has_agent_at(*round->picture, host));
  }
  if (role["removed"].as_bool() && body["details"].as_bool()) {
    return ca_.note_informed(name, [=](const Result<CaRecord>& noted) {
      reply(noted ? document_response(role) : ca_refusal(noted.error()));
    });
  }
  reply(document_response(role));
}

// The machine has looked for data itself, but a volume may be on its way there.
void MachineRoutes::leave(const nodes::NodeRound& last, const std::string& name,
                          const json::Value& body, const Reply& reply) {
  const std::string host(body["host"].as_string());
  const auto submit = [=, this, now = body["now"].as_bool()](bool keeps_data) {
    controller_.submit(
        [=](nodes::NodeRound& round) { return begin_leaving(round, host, name, now, keeps_data); },
        reply);
  };
  const auto node = nodes::find_node(last, "", host);
  if (!node || node->agent.empty() || body["lose_data"].as_bool()) {
    return submit(false);
  }
  // It cannot tell whether another node has a current copy of a replicated volume.
  nodes::check_copies(master_, node->agent, [=, this](const Result<Bytes>& needed) {
    if (needed ? !needed->empty() : needed.error().code == ErrorCode::busy) {
      return reply(http::error_response(409, needed ? *needed : needed.error().message));
    }
    nodes::check_data(master_, node->agent,
                      [submit](const Result<Bytes>& why) { submit(why && why->empty()); });
  });
}

json::Value MachineRoutes::role_of(const nodes::NodeRound& round, const std::string& host,
                                   bool with_details) const {
  const nodes::Records& records = round.stored.records;
  const nodes::Operation* removal = records.removal_of(host);
  const bool is_eligible = records.nodes.contains(host);
  const nodes::Server* server = is_eligible ? nodes::server_at(round.view, host) : nullptr;
  const bool works = server != nullptr && nodes::works(round.view, host);
  const auto report = controller_.reports.find(host);
  const std::int64_t backup_age_ms = report == controller_.reports.end()
                                         ? 0
                                         : round.view.wall.millis - report->second.backup_at.millis;
  json::Value role = json::Value::object(
      {{"number", server == nullptr ? 0 : server->number},
       {"eligible", is_eligible},
       {"needed", is_eligible && round.view.servers.size() < records.size},
       {"works", works},
       {"vote_due", works && nodes::is_vote_due(records, round.view, host)},
       {"leaving", removal != nullptr},
       {"removed", removal != nullptr && removal->step >= nodes::Operation::Step::stop_servers},
       {"backup", works && (backup_age_ms >= backup_interval_ms || upgrade_.wants_backup_at(host))},
       {"next_ms",
        is_eligible || removal != nullptr
            ? role_poll_ms_min
            : std::max(role_poll_ms_min, role_poll_ms_each * std::ssize(controller_.reports))}});
  role.set("subnet", nodes::assigned_subnet(round.stored, host))
      .set("subnet_conflict", std::ranges::contains(round.subnet_conflicts, host));
  if (!with_details) {
    return role;
  }
  const access::SecretKeys keys = secret_keys_ ? secret_keys_().value_or({}) : access::SecretKeys();
  json::Value key_ids = json::Value::array();
  for (const Bytes& key : is_eligible ? keys : access::SecretKeys()) {
    key_ids.push(access::id_of_secret_key(key));
  }
  role.set("members", round.members).set("path", path_).set("overlay", round.stored.overlay);
  role.set("key_ids", std::move(key_ids));
  if (server != nullptr) {
    role.set("login", login_).set("super_digest", round.stored.super_digest);
    role.set("secrets_keys", access::text_of_secret_keys(keys));
    role.set("admits_tasks", own_coordinator_admits_tasks(certificate_));
  }
  return role;
}

// A worker may deploy nothing. During an upgrade it gets this one app, on its own agent.
void MachineRoutes::relay_test_task(const nodes::NodeRound& round, const json::Value& body,
                                    const Reply& reply) {
  upgrade::TestTask task{std::string(body["host"].as_string()), "",
                         std::string(body["ingress"].as_string())};
  for (const auto& agent : round.picture->view->agents) {
    if (agent->info->ip == task.host && agent->state == master::core::AgentView::State::connected) {
      task.agent_id = agent->id.value;
    }
  }
  auto request = upgrade::request_for(task, body["test_task"].as_string());
  const json::Value order = upgrade_.exchange(task.host, {});
  if (!request || !ports::parse_host_port(task.ingress, 80)) {
    return reply(http::error_response(400, "expected start, show or end, and an ingress"));
  }
  if (task.agent_id.empty() || order["id"].as_string().empty()) {
    return reply(http::error_response(409, "this node is not registered, or not being upgraded"));
  }
  const std::uint64_t number = ++probes_made_;
  probes_[number] = socket_client_.request(
      {socket_, 0}, *std::move(request), {.timeout = Duration::seconds(4)},
      [this, number, reply](const Result<http::Response>& answer) {
        const auto call = probes_.extract(number);
        reply(document_response(
            json::Value::object({{"status", answer ? answer->status : 503},
                                 {"body", answer ? answer->body : answer.error().message}})));
      });
}

void MachineRoutes::probe(const std::string& host, const Reply& reply) {
  http::Request request;
  request.target = "/health";
  const std::uint64_t number = ++probes_made_;
  probes_[number] = client_.request(
      {host, node_agent_port}, std::move(request), {.timeout = Duration::seconds(3)},
      [this, number, reply](const Result<http::Response>& answer) {
        const auto call = probes_.extract(number);
        reply(document_response(
            json::Value::object({{"problem", answer ? "" : answer.error().message}})));
      });
}

}  // namespace synod::cli
