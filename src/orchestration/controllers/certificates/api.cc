#include "orchestration/controllers/certificates/api.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>

#include "network/routing/issuer.h"
#include "orchestration/controllers/certificates/key_holders.h"

namespace synod::certificates {
namespace {

using Json = json::Value;
using access::Right;

// An ingress asks again for the rest.
constexpr std::size_t keys_size_max = 2 << 20;

bool sees_host(const access::Pass& pass, const View& view, const std::string& host,
               const HostState& state) {
  const auto apps = view.routed.find(host);
  return pass.may(Right::see, state.secret.empty() ? "/" : state.secret) ||
         (apps != view.routed.end() && std::ranges::any_of(apps->second, [&](const auto& app) {
            return pass.may(Right::see, "/" + app);
          }));
}

Json row_of(const access::Pass& pass, const View& view, const std::string& host,
            const HostState& state) {
  Json row =
      Json::object({{"host", host},
                    {"source", state.secret.empty() || !scope_of(state.secret) ? "acme" : "secret"},
                    {"ordering", state.is_due},
                    {"problem", state.problem}});
  if (!state.secret.empty()) {
    row.set("expires_at_ms", view.certificates.at(state.secret).expires.millis)
        .set("secret", pass.may(Right::see, state.secret) ? state.secret : "");
  }
  if (const auto order = view.orders.find(host); state.is_due && order != view.orders.end()) {
    row.set("attempts", order->second.attempts)
        .set("next_attempt_at_ms", order->second.next_at.millis);
  }
  return row;
}

http::Response list(const Controller& controller, const access::Pass& pass) {
  Json hosts = Json::array();
  Json unused = Json::array();
  std::vector<std::string> problems;
  if (!controller.problem().empty()) {
    problems.push_back("certificates are not kept up to date" +
                       (pass.may(Right::read, "/") ? ": " + controller.problem() : std::string()));
  }
  const std::string problem = problems.empty() ? "" : problems.front();
  for (const auto& [host, state] : controller.plan().hosts) {
    if (sees_host(pass, controller.view(), host, state)) {
      hosts.push(row_of(pass, controller.view(), host, state));
      if (!state.problem.empty()) {
        problems.push_back(host + ": " + state.problem);
      }
    }
  }
  for (const auto& [secret, item] : controller.items()) {
    const std::string why =
        controller.plan().unused.contains(secret)
            ? fmt::format("it names no host that {} routes", scope_of(secret).value_or(""))
            : item.problem;
    if (!why.empty() && pass.may(Right::see, secret)) {
      unused.push(Json::object({{"secret", secret}, {"problem", why}}));
      problems.push_back(fmt::format("the secret {} is not used: {}", secret, why));
    }
  }
  Json notices = Json::array();
  if (!problems.empty()) {
    const std::string more =
        problems.size() == 1 ? "" : fmt::format(" (and {} more)", problems.size() - 1);
    notices.push(Json::object({{"id", "certificate_ingress"},
                               {"text", problems.front() + more},
                               {"step", "synod ingress certificates"}}));
  }
  return http::json_response(200, json::to_string(Json::object({{"certificates", hosts},
                                                                {"unused", unused},
                                                                {"problem", problem},
                                                                {"notices", notices}})));
}

// No person reads a secret back.
bool is_ingress(const http::Request& request) {
  return request.headers.has(routing::key_request_header) &&
         (request.by_tls ? request.peer.has_node_certificate
                         : request.user && request.user->is_owner);
}

http::Response give_keys(const Controller& controller, const http::Request& request) {
  if (!is_ingress(request)) {
    return http::error_response(
        403, "keys are given only to a node certificate or, without TLS, within one machine");
  }
  if (!controller.is_known()) {
    return http::error_response(503, "the certificates are not loaded yet");
  }
  const Json body = json::parse(request.body).value_or({});
  std::set<std::string_view> known;
  for (const Json& id : body["have"].items()) {
    known.insert(id.as_string());
  }
  Json hosts = Json::object();
  Json keys = Json::object();
  std::size_t size = 0;
  for (const auto& [host, state] : controller.plan().hosts) {
    if (state.secret.empty()) {
      continue;
    }
    const Vault::Item& item = controller.items().at(state.secret);
    hosts.append_member(host, item.id);
    if (size < keys_size_max && known.insert(item.id).second) {
      keys.append_member(item.id, item.parsed.pem);
      size += item.parsed.pem.size();
    }
  }
  return http::json_response(200, json::to_string(Json::object({{"hosts", hosts}, {"pem", keys}})));
}

void retry(Controller& controller, const http::Request& request, http::Responder responder) {
  const auto to = std::make_shared<http::Responder>(std::move(responder));
  const std::string host = names::core::plain_host(request.params.at("host"));
  if (!controller.retry(host, [to] { to->respond({204, {}, ""}); })) {
    to->respond(http::error_response(404, "no order for " + host + " has failed"));
  }
}

}  // namespace

void serve_certificates(http::Router& router, const operations::FindLeader& leader,
                        Controller& controller, const rights::Secrets::Read& read) {
  using access::Where;
  using operations::leader_route;
  router.add("GET", "/synod/v1/certificates", {Right::see, Where::behind},
             leader_route(leader, [&controller](const http::Request& request, http::Responder to) {
               to.respond(controller.is_known() || !controller.problem().empty()
                              ? list(controller, request.pass)
                              : http::error_response(503, "the certificates are not loaded yet"));
             }));
  const auto keys = [&controller](const http::Request& request, http::Responder to) {
    to.respond(give_keys(controller, request));
  };
  router.add("POST", "/synod/v1/certificate-keys", {Right::take_part, Where::behind},
             leader_route(leader, for_key_holders(read, keys)));
  router.describe("POST", "/synod/v1/certificate-keys", http::read_only);
  // All teams share the CA's rate limits.
  router.add("POST", "/synod/v1/certificates/{host}/retry", {Right::own, Where::root},
             leader_route(leader, std::bind_front(retry, std::ref(controller))));
}

std::vector<std::string> problems_of_app(const Controller& controller, const std::string& app) {
  std::vector<std::string> problems;
  for (const auto& [host, state] : controller.plan().hosts) {
    const auto apps = controller.view().routed.find(host);
    if (!state.problem.empty() && apps != controller.view().routed.end() &&
        apps->second.contains(app)) {
      problems.push_back("HTTPS at " + host + ": " + state.problem);
    }
  }
  return problems;
}

}  // namespace synod::certificates
