#include "orchestration/services/marathon/forward.h"

#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/author.h"
#include "orchestration/services/marathon/patience.h"
#include "platform/http/framing.h"

namespace synod::services {
namespace {

constexpr char via[] = "X-Marathon-Via";
// A machine that is lost refuses nothing.
constexpr Duration connect_patience = Duration::seconds(1);
constexpr Duration again_after = Duration::millis(100);
// Lists are longer than any request may be: that of ten thousand apps has 16 MB.
constexpr std::size_t handed_back_bytes_max = 256 << 20;

}  // namespace

bool Forward::was_forwarded(const http::Request& request) { return request.headers.has(via); }

void Forward::send(const std::string& leader, const http::Request& request,
                   http::Responder responder) {
  http::Request sent;
  sent.method = request.method;
  sent.target = request.target;
  sent.body = request.body;
  const http::Headers fields = http::end_to_end(request.headers);
  for (const char* name : {"content-type", "accept", "user-agent"}) {
    if (fields.has(name)) {
      sent.headers.set(name, std::string(fields.get(name)));
    }
  }
  sent.headers.set(via, "1");
  // The leader sees this process in the caller's place.
  sent.headers.set(author_header, author_of(request));
  http::sign(&sent.headers, vouch_, request.pass.who());
  ask(leader, std::move(sent), {request, std::move(responder), nullptr});
}

void Forward::point_to(const std::string& leader, const http::Request& request,
                       http::Responder responder) {
  http::Request ping;
  ping.method = "GET";
  ping.target = "/ping";
  ask(leader, std::move(ping), {request, std::move(responder), nullptr, true});
}

void Forward::ask(const std::string& leader, http::Request sent, Exchange asked) {
  const auto url = http::parse_url(scheme_ + leader + sent.target);
  if (!url.ok()) {
    asked.responder.respond(refusal(502, "the leader's address is invalid: " + leader));
    return;
  }
  const std::uint64_t number = ++sent_;
  Exchange& exchange = exchanges_[number] = std::move(asked);
  http::CallOptions options;
  options.timeout = exchange.redirects ? connect_patience : Duration::seconds(30);
  options.connect_timeout = connect_patience;
  options.body_size_bytes_max = handed_back_bytes_max;
  exchange.call =
      client_.request(url->endpoint, std::move(sent), options,
                      scope_.wrap([this, number, leader](Result<http::Response> response) {
                        answered(number, leader, std::move(response));
                      }));
}

// What asks only does no harm twice, nor does what never left.
bool Forward::asks_again(const http::Request& request, const Error& error) {
  const Instant now = lane_.now();
  constexpr Duration between_failures_max = Duration::seconds(2);
  if (!failing_since_ || now - failed_at_ > between_failures_max) {
    failing_since_ = now;
  }
  failed_at_ = now;
  return again_ && now - *failing_since_ < Patience::patience_max &&
         (error.code == ErrorCode::refused || request.method == "GET");
}

void Forward::answered(std::uint64_t number, const std::string& leader,
                       Result<http::Response> response) {
  const auto it = exchanges_.find(number);
  if (response.ok()) {
    failing_since_.reset();
  } else if (asks_again(it->second.request, response.error())) {
    lane_.after(again_after, scope_.wrap([this, number] {
      Exchange again = std::move(exchanges_.extract(number).mapped());
      again_(std::move(again.request), std::move(again.responder));
    }));
    return;
  }
  Exchange exchange = std::move(it->second);
  exchanges_.erase(it);
  if (exchange.redirects) {  // also if it never answered: the caller may reach it all the same
    exchange.responder.respond(http::redirect_response(scheme_ + leader + exchange.request.target));
    return;
  }
  if (!response.ok()) {
    // The leader may have acted: 502, where 503 would mean that nothing happened.
    const bool never_sent = response.error().code == ErrorCode::refused;
    exchange.responder.respond(refusal(
        never_sent ? 503 : 502,
        "the leading scheduler " + leader + " does not answer: " + response.error().message));
    return;
  }
  response->headers = http::end_to_end(response->headers);
  response->headers.set("X-Marathon-Leader", scheme_ + leader);
  exchange.responder.respond(std::move(*response));
}

}  // namespace synod::services
