// Which conditions a webhook is told of, and in what form.
//
// Invariants  A1 An alert begins once its object has had conditions for the delay, under whatever
//                codes, and ends once its own has been absent for as long.
//             A2 A condition that cannot be observed does not end.
// Source      Alertmanager's webhook payload, version 4.
// Threads     plain values.
#pragma once

#include <map>
#include <string>

#include "orchestration/conditions/condition.h"
#include "platform/base/instant.h"

namespace synod::conditions {

inline constexpr std::size_t alerts_max = 200;

struct Alert {
  Condition condition;
  WallTime since;

  friend bool operator==(const Alert&, const Alert&) = default;
};
using Alerts = std::map<std::string, Alert>;  // by key

// A new leader starts afresh, which only delays a notification.
class Debouncer {
 public:
  struct Observed {
    Conditions conditions;
    bool has_app_scheduler = true;
    Instant now;
    WallTime wall;
  };

  // What the receiver should know, given what it does know.
  Alerts next(const Alerts& told, const Observed& observed, Duration delay);
  // How many alerts were due at the last call of next(), and found no room.
  std::int64_t left_out() const { return left_out_; }

 private:
  std::map<std::string, Instant> present_since_;  // by object
  std::map<std::string, Instant> absent_since_;   // by key
  std::int64_t left_out_ = 0;
};

// All alerts that fire, and those that end between the two. They are one group, whose incident a
// receiver closes when the body says "resolved".
json::Value notification(const Alerts& told, const Alerts& next, WallTime now,
                         std::int64_t left_out);

}  // namespace synod::conditions
