#include "cli/data/etcd_position.h"

#include <charconv>

#include "platform/http/client.h"

namespace synod::cli {
namespace {

constexpr Duration etcd_page_timeout = Duration::seconds(15);

// As etcd's own gateway does, it presents the server's certificate.
Result<http::Response> read_etcd_page(Session& session, const coordinator::EtcdKeys& etcd,
                                      const std::string& path) {
  http::ClientOptions options;
  if (etcd.tls.enabled()) {
    options.tls = {.certificate_path = etcd.tls.certificate_path,
                   .key_path = etcd.tls.key_path,
                   .authority_path = "*",
                   .certificate_password = etcd.tls.certificate_password};
  }
  const bool is_any = etcd.address == "0.0.0.0" || etcd.address == "::";
  http::Client client(session.lane(), session.machine().network(), options);
  http::Request request;
  request.method = "GET";
  request.target = path;
  http::CallOptions limits;
  limits.timeout = etcd_page_timeout;
  Result<http::Response> answer = Error{ErrorCode::closed, "interrupted"};
  const auto call = client.request({is_any ? "127.0.0.1" : etcd.address, etcd.port.value_or(0)},
                                   std::move(request), limits, [&](Result<http::Response> result) {
                                     answer = std::move(result);
                                     session.machine().stop();
                                   });
  session.turn();
  return answer;
}

}  // namespace

Result<std::optional<Slot>> ask_etcd_position(Session& session, const coordinator::EtcdKeys& etcd) {
  // This page is a linearizable read: the member has caught up when it answers.
  const auto ready = read_etcd_page(session, etcd, "/readyz");
  if (!ready) {
    return std::optional<Slot>();
  }
  if (ready->status != 200) {
    return Error{ErrorCode::unreachable,
                 "the server cannot confirm that it has every acknowledged write (status " +
                     std::to_string(ready->status) +
                     " at /readyz). Stop it to back up what it has"};
  }
  SYNOD_TRY_ASSIGN(const http::Response metrics, read_etcd_page(session, etcd, "/metrics"));
  constexpr std::string_view series = "\netcd_server_proposals_applied_total ";
  const std::string& text = metrics.body;
  const std::size_t at = text.find(series);
  std::uint64_t slot = 0;
  if (at == std::string::npos ||
      std::from_chars(text.data() + at + series.size(), text.data() + text.size(), slot).ec !=
          std::errc()) {
    return Error{ErrorCode::unsupported, "the server does not report its position at /metrics"};
  }
  return std::optional<Slot>(Slot(slot));
}

}  // namespace synod::cli
