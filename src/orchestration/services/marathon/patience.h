// Requests that only a leading scheduler can answer wait while there is none, or while it does not
// know yet what runs: balancers take "none" for the truth, and an error for the end of a service.
//
// Threads  Confined to its Lane.
// Memory   Requests that wait, some seconds at most; destroying it answers them 500.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {

class Patience {
 public:
  // Why the request cannot be answered yet; "": it can.
  using WhyNot = std::function<std::string(const http::Request&)>;

  Patience(ports::Lane& lane, WhyNot why_not) : lane_(lane), why_not_(std::move(why_not)) {}
  ~Patience() { lane_.cancel(timer_); }

  // The same handler for requests that can be answered. Others wait; those that cannot be answered
  // for longer than `patience_max` get 503.
  http::Handler around(http::Handler inner);

  // Below what our own commands and most balancers wait for an answer.
  static constexpr Duration patience_max = Duration::seconds(4);

 private:
  struct Held {
    http::Request request;
    http::Responder responder;
  };

  void take(http::Request request, http::Responder responder);
  void look();

  ports::Lane& lane_;
  WhyNot why_not_;
  http::Handler inner_;
  std::deque<Held> held_;
  std::optional<Instant> since_;  // when the first of those could not be answered that
  Instant last_;                  // followed one another up to now
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::services
