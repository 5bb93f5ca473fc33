#include "server/node/standing.h"

#include "platform/access/digest.h"
#include "server/config/content.h"
#include "server/config/secret_file.h"

namespace synod::cli {

StandingQuery::StandingQuery(ports::Lane& lane, ports::Network& network,
                             const std::string& authority_path)
    : client_(lane, network,
              {.tls = {.authority_path = authority_path, .peer_host = control_plane_name}}) {}

void StandingQuery::ask(const std::string& pem, std::vector<std::string> hosts, Done done) {
  const auto chain = machine::certificates_in(pem);
  const auto pair = machine::make_key();
  const auto signature = pair ? machine::sign_text(pem, pair->public_key) : pair.error();
  if (chain.empty() || !signature) {
    return done({});
  }
  std::string certificates;
  for (const machine::CertificateFacts& one : chain) {
    certificates += one.is_root ? "" : one.pem;
  }
  request_.method = "POST";
  request_.target = standing_route;
  request_.headers.set("content-type", "application/json");
  request_.body =
      json::to_string(json::Value::object({{"certificates", certificates},
                                           {"public_key", pair->public_key},
                                           {"signature", access::to_base64url(*signature)}}));
  key_id_ = chain.front().key_id;
  new_key_ = pair->key;
  hosts_ = std::move(hosts);
  fallback_ = Standing::Kind::unknown;
  done_ = std::move(done);
  ask_next();
}

void StandingQuery::ask_next() {
  if (hosts_.empty()) {
    return done_({.kind = fallback_});
  }
  const ports::HostPort master{hosts_.back(), node_master_port};
  hosts_.pop_back();
  send(master, true);
}

void StandingQuery::send(const ports::HostPort& master, bool follows_redirect) {
  const auto take = [this, follows_redirect](const Result<http::Response>& answer) {
    const int status = answer ? answer->status : 0;
    if (status == 200) {
      return done_(read(answer->body));
    }
    if (status / 100 == 4) {
      fallback_ = Standing::Kind::unanswered;
    }
    const auto leader =
        http::parse_url(status == 307 ? std::string(answer->headers.get("location")) : "");
    leader&& follows_redirect ? send(leader->endpoint, false) : ask_next();
  };
  call_ = client_.request(master, request_, {.connect_timeout = Duration::seconds(3)}, take);
}

Standing StandingQuery::read(const std::string& body) const {
  using Kind = Standing::Kind;
  const std::map<std::string_view, Kind> kinds = {{"member", Kind::member},
                                                  {"leaving", Kind::member},
                                                  {"expired", Kind::expired},
                                                  {"revoked", Kind::revoked},
                                                  {"removed", Kind::removed}};
  const json::Value answer = json::parse(body).value_or({});
  const auto kind = kinds.find(answer["standing"].as_string());
  if (kind == kinds.end() || answer["key_id"].as_string() != key_id_) {
    return {.kind = Kind::unanswered};
  }
  Standing standing{.kind = kind->second, .key_id = key_id_};
  if (answer.find("certificate") != nullptr) {
    standing.renewed = {std::string(answer["certificate"].as_string()), new_key_};
    standing.trust = trust_from_json(answer["trust"]);
  }
  return standing;
}

Status install_renewed(const std::string& path, const std::string& key_id, const Trust& trust,
                       const machine::Identity& renewed) {
  SYNOD_TRY_ASSIGN(const std::string before, read_content(path));
  const auto chain = machine::certificates_in(before);
  if (chain.empty() || chain.front().key_id != key_id) {
    return {};
  }
  SYNOD_TRY_ASSIGN(const std::string after, updated_node_file(before, trust, renewed));
  return replace_private_file(path, after);
}

}  // namespace synod::cli
