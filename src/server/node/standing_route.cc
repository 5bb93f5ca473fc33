#include "server/node/standing_route.h"

#include "orchestration/controllers/nodes/join_token.h"
#include "orchestration/controllers/nodes/node_routes.h"
#include "server/config/expiry.h"
#include "server/node/issuer.h"
#include "server/node/standing.h"

namespace synod::cli {
namespace {

// Anybody may ask, and certificates are slow to parse.
constexpr std::size_t standing_request_size_max = 16'384;

struct StandingRequest {
  machine::CertificateFacts certificate;
  std::string public_key;
  std::string source;  // the address that it came from
};

Result<json::Value> standing_of(const StandingRequest& asked, const nodes::Records& records,
                                const Issuer& issuer) {
  const machine::CertificateFacts& own = asked.certificate;
  const std::string address = joined_address(own);
  json::Value answer = json::Value::object({{"key_id", own.key_id}, {"standing", "member"}});
  if (machine::is_revoked(issuer.record.trust.revoked, own)) {
    // A machine that has moved is not the one that was removed at its former address.
    const bool must_stop = is_removed(issuer.record, own) && asked.source == address;
    return answer.set("standing", records.removal_of(address) != nullptr ? "leaving"
                                  : must_stop                            ? "removed"
                                                                         : "revoked");
  }
  if (!is_out_of_date(own, issuer.now)) {
    return answer;
  }
  // An old key, as on a discarded disk, is not enough.
  if (asked.source != address ||
      own.name != nodes::node_certificate_name(records.nodes.contains(address), address)) {
    return answer.set("standing", "expired");
  }
  const auto renewed = issuer.renew(own, asked.public_key);
  if (!renewed && renewed.error().code == ErrorCode::permission_denied) {
    return answer.set("standing", "expired");
  }
  SYNOD_TRY(renewed);
  return answer.set("certificate", *renewed).set("trust", trust_to_json(issuer.record.trust));
}

struct StandingHandler {
  ports::Lane& lane;
  const nodes::Controller& controller;
  MachineCa& ca;
  std::string login;

  void operator()(const http::Request& request, http::Responder responder) const {
    const auto reply = nodes::reply_to(std::move(responder));
    if (!request.by_tls || request.body.size() > standing_request_size_max) {
      return reply(http::error_response(400, "use HTTPS, and send at most 16 KiB"));
    }
    const json::Value body = json::parse(request.body).value_or({});
    const auto own = proven_certificate(body, ca.trusted(), machine::Expiry::ignored);
    if (!own || joined_address(*own).empty()) {
      return reply(
          http::error_response(403, "This needs the certificate of a node of this cluster"));
    }
    const StandingRequest asked{*own, std::string(body["public_key"].as_string()),
                                request.peer.address.host};
    ca.read_record([*this, asked, reply](const Result<CaRecord>& record) {
      record ? answer(asked, *record, reply) : reply(ca_refusal(record.error()));
    });
  }

  void answer(const StandingRequest& asked, const CaRecord& record,
              const nodes::Controller::Reply& reply) const {
    const nodes::NodeRound* round = controller.last_round();
    if (round == nullptr) {
      return reply(http::error_response(503, "the node controller is starting"));
    }
    const auto standing = standing_of(asked, round->stored.records, {record, login, lane.wall()});
    if (!standing) {
      return reply(ca_refusal(standing.error()));
    }
    const std::string& name = asked.certificate.name;
    if (standing->find("certificate") != nullptr) {
      lane.log().info("tls", "renewed the out-of-date certificate of {}", name);
    }
    const http::Response response = http::json_response(200, json::to_string(*standing));
    if ((*standing)["standing"].as_string() != "removed" || record.removals.at(name).is_informed) {
      return reply(response);
    }
    ca.note_informed(name, [=](const Result<CaRecord>&) { reply(response); });
  }
};

}  // namespace

void add_standing_route(const master::ExtensionHost& host, const nodes::Controller& controller,
                        MachineCa& ca, const std::string& login) {
  host.router.add("POST", standing_route, {access::Right::see, access::Where::open},
                  host.on_leader(StandingHandler{host.lane, controller, ca, login}));
  host.router.describe("POST", standing_route, http::read_only);
}

}  // namespace synod::cli
