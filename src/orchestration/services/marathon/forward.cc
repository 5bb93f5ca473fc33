#include "orchestration/services/marathon/forward.h"

#include <algorithm>

#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/author.h"
#include "orchestration/services/marathon/patience.h"
#include "platform/base/backoff.h"

namespace synod::services {
namespace {

constexpr char via[] = "X-Marathon-Via";
// A machine that is lost refuses nothing.
constexpr Duration connect_patience = Duration::seconds(1);
constexpr Duration again_after = Duration::millis(100);

}  // namespace

bool Forward::was_forwarded(const http::Request& request) { return request.headers.has(via); }

void Forward::send(const std::string& leader, const http::Request& request,
                   http::Responder responder) {
  ask(leader, request, std::move(responder), false);
}

void Forward::point_to(const std::string& leader, const http::Request& request,
                       http::Responder responder) {
  ask(leader, request, std::move(responder), true);
}

void Forward::ask(const std::string& leader, const http::Request& request,
                  http::Responder responder, bool redirects) {
  const auto url = http::parse_url(scheme_ + leader);
  if (!url) {
    responder.respond(refusal(502, "the leader's address is not valid: " + leader));
    return;
  }
  std::optional<http::Response> redirect;
  http::Relay::Upstream upstream;
  upstream.to = url->endpoint;
  const int doublings = leader == slow_leader_ ? doublings_ : 0;
  upstream.connect_timeout = grown_timeout(connect_patience, doublings, Patience::patience_max);
  upstream.timeout = redirects ? upstream.connect_timeout : Duration::seconds(30);
  if (redirects) {
    redirect = http::redirect_response(scheme_ + leader + request.target);
    upstream.target = "/ping";
  } else {
    // The leader sees this process in the caller's place.
    upstream.headers = {{via, "1"}, {author_header, author_of(request)}};
    http::sign(&upstream.headers, vouch_, request.pass.who());
  }
  upstream.on_head = [this, leader, redirect, began = lane_.now()](http::Response& head) {
    failing_since_.reset();
    if (lane_.now() - began < connect_patience) {
      slow_leader_.clear();
    }
    head.headers.set("X-Marathon-Leader", scheme_ + leader);
    return redirect;
  };
  upstream.on_failure = [this, leader, redirect, request, doublings](const Error& error,
                                                                     http::Responder to) {
    if (error.code == ErrorCode::timed_out) {
      note_timeout(leader, doublings);
    }
    if (asks_again(request, error)) {
      lane_.after(again_after, scope_.wrap([this, request, to = std::move(to)]() mutable {
        again_(request, std::move(to));
      }));
      return;
    }
    // A redirect also if it never answered: the caller may reach it all the same. Otherwise the
    // leader may have acted: 502, where 503 would mean that nothing happened.
    to.respond(redirect.value_or(
        refusal(error.code == ErrorCode::refused ? 503 : 502,
                "the leading scheduler " + leader + " does not answer: " + error.message)));
  };
  const http::Request ping{};
  relay_.forward(std::move(upstream), redirects ? ping : request, std::move(responder));
}

// The first timeout changes nothing: a lost leader is replaced by the time of the second.
void Forward::note_timeout(const std::string& leader, int doublings) {
  doublings_ = leader == slow_leader_ ? std::max(doublings_, doublings + 1) : 0;
  slow_leader_ = leader;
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

}  // namespace synod::services
