// Hands requests on to the leading scheduler, and its answers back: clients may ask any of them.
//
// Threads  Confined to its Lane.
// Memory   Destroying it abandons what is under way; who waits for an answer gets 500.
#pragma once

#include <optional>
#include <string>

#include "platform/http/members.h"
#include "platform/http/proxy_relay.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {

class Forward {
 public:
  Forward(ports::Lane& lane, ports::Network& network, const ports::Tls& tls)
      : lane_(lane), relay_(lane, network, tls), scheme_(http::scheme_of(tls)) {}

  // Who takes a request that the leader did not answer and that may be asked again: another one may
  // lead by now, or this one.
  void ask_again_by(http::Handler handler) { again_ = std::move(handler); }

  void vouch_by(access::Voucher vouch) { vouch_ = std::move(vouch); }

  // `leader`: host:port.
  void send(const std::string& leader, const http::Request& request, http::Responder responder);
  // Redirects, but only to a leader that answers: go-marathon takes the scheduler that it has asked
  // for dead if that one does not, and with all of them dead it hears no events for five seconds.
  void point_to(const std::string& leader, const http::Request& request, http::Responder responder);
  // Whether another scheduler handed it on already: two that take each other for the leader must
  // not play ball.
  static bool was_forwarded(const http::Request& request);

 private:
  // With `redirects` the leader is only pinged.
  void ask(const std::string& leader, const http::Request& request, http::Responder responder,
           bool redirects);
  // An attempt with `doublings` has timed out.
  void note_timeout(const std::string& leader, int doublings);
  bool asks_again(const http::Request& request, const Error& error);

  ports::Lane& lane_;
  http::Relay relay_;
  const std::string scheme_;
  http::Handler again_;
  access::Voucher vouch_;
  std::optional<Instant> failing_since_;  // no leader has answered since
  Instant failed_at_;
  std::string slow_leader_;  // the last one that timed out
  int doublings_ = 0;        // of the timeout for it
  ports::Scope scope_;
};

}  // namespace synod::services
