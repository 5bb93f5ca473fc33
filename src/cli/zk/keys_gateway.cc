#include "cli/zk/keys_gateway.h"

#include "server/calls/rights_client.h"

namespace synod::cli {

// By a read, so that no write is ever sent twice.
Status KeysGateway::connect() {
  SYNOD_TRY_ASSIGN(const Target servers, network_.open());
  Status last;
  for (const std::string& server : servers.coordinators) {
    SYNOD_TRY_ASSIGN(server_, ports::parse_host_port(server, 0));
    client_ = std::make_unique<http::Client>(
        session_.lane(), network_, http::ClientOptions{.tls = session_.tls_towards(server_)});
    const auto answer = call("maintenance/status", json::Value::object());
    last = answer ? Status() : Status(answer.error());
    if (last || session_.interrupted()) {
      break;
    }
  }
  return last;
}

Result<json::Value> KeysGateway::call(const std::string& method, const json::Value& body) {
  SYNOD_TRY(network_.renew_if_due());
  http::Request request;
  request.method = "POST";
  request.target = "/v3/" + method;
  request.body = json::to_string(body);
  Result<http::Response> answer = Error{ErrorCode::closed, "interrupted"};
  const auto pending =
      client_->request(server_, std::move(request), {}, [&](Result<http::Response> got) {
        answer = std::move(got);
        session_.machine().stop();
      });
  session_.turn();
  if (!answer) {
    return with_context("coordinator " + ports::to_string(server_), answer.error());
  }
  if (answer->status != 200) {
    constexpr int out_of_range = 11;  // the revision is compacted
    const bool is_gone = json::parse(answer->body).value_or({})["code"].as_int() == out_of_range;
    return Error{is_gone                 ? ErrorCode::not_found
                 : answer->status == 503 ? ErrorCode::unreachable
                                         : ErrorCode::internal,
                 sentence_of(*answer)};
  }
  return json::parse(answer->body);
}

}  // namespace synod::cli
