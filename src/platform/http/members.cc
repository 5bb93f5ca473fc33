#include "platform/http/members.h"

#include <utility>

namespace synod::http {
namespace {

bool starts_ignoring_case(std::string_view text, std::string_view start) {
  return text.size() >= start.size() && equals_ignoring_case(text.substr(0, start.size()), start);
}

// A page that reads from its own site sends no Origin, and without TLS none of the fields
// Sec-Fetch-* either. But every browser says which languages it wants; scripts may say others, not
// none.
bool tells_a_browser(std::string_view name, std::string_view value) {
  return equals_ignoring_case(name, "Origin") || equals_ignoring_case(name, "Accept-Language") ||
         starts_ignoring_case(name, "Sec-") ||
         (equals_ignoring_case(name, "User-Agent") && value.starts_with("Mozilla/"));
}

}  // namespace

ports::Tls tls_for_members(ports::Tls tls) {
  tls.takes_plain = true;
  return tls;
}

access::Caller caller_of(const Request& request) {
  access::Caller caller{request.peer};
  caller.host = request.headers.get("Host");
  if (const std::string* origin = request.headers.find("Origin")) {
    caller.origin = *origin;
  }
  const std::string_view site = request.headers.get("Sec-Fetch-Site");
  caller.same_origin = site == "same-origin";
  caller.is_foreign_script =
      site == "cross-site" && request.headers.get("Sec-Fetch-Dest") == "script";
  for (const auto& [name, value] : request.headers) {
    caller.is_browser = caller.is_browser || tells_a_browser(name, value);
  }
  caller.only_reads =
      request.method == "GET" || request.method == "HEAD" || request.method == "OPTIONS";
  return caller;
}

std::string user_credential_of(const Request& request) {
  const ports::Peer& peer = request.peer;
  if (!peer.certificate_subject.empty()) {
    return peer.has_node_certificate ? "" : "certificate " + peer.certificate_subject;
  }
  if (request.by_tls) {
    return "no certificate";
  }
  return request.user && !request.user->is_owner ? "Unix user " + request.user->name : "";
}

std::optional<Response> refuse(const access::Rules& rules, const Request& request,
                               access::Right right) {
  const auto why = access::judge(rules, caller_of(request), right);
  return why ? std::optional(text_response(403, *why + "\n")) : std::nullopt;
}

Router::Guard guard_by(access::Rules rules) {
  return [rules = std::move(rules)](const Request& request,
                                    const access::Need& need) -> Result<access::Pass, Response> {
    if (auto refused = refuse(rules, request, need.right)) {
      return *std::move(refused);
    }
    return access::Pass::to_all();
  };
}

void sign(Headers* headers, const access::Voucher& vouch, const access::Who& who) {
  if (const std::string text = vouch ? vouch(who) : ""; !text.empty()) {
    headers->set(access::sealed_header, text);
  }
}

const char* scheme_of(const ports::Tls& tls) { return tls.enabled() ? "https://" : "http://"; }

}  // namespace synod::http
