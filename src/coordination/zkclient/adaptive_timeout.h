// The session timeout that a long-lived client asks for (docs/decisions/master.md): the configured
// one while everything is fast, a longer one while its own process or the servers are slow.
//
// It grows fourfold after delays of a third of it, and halves after each calm period. One delay
// that the session survives changes nothing: every failover of a server causes one.
//
// Purity   Time is an argument.
// Threads  The sessions of one Lane may share it.
#pragma once

#include <optional>

#include "platform/base/instant.h"

namespace synod::zkclient {

class AdaptiveTimeout {
 public:
  // A longer delay is an outage. A configured timeout above this stays as it is.
  static constexpr Duration limit = Duration::seconds(20);
  static constexpr Duration calm_period_min = Duration::seconds(15);
  static constexpr Duration calm_period_max = Duration::seconds(240);
  // After this long without a delay, earlier ones count for nothing.
  static constexpr Duration memory = Duration::seconds(600);

  explicit AdaptiveTimeout(Duration configured) : configured_(configured), current_(configured) {}

  Duration current() const { return current_; }
  bool has_grown() const { return current_ > configured_; }
  Duration calm_period() const { return calm_period_; }
  // Continues where an earlier process has ended.
  void restore(Duration current, Duration calm_period);

  // A pause of this process, or a wait for a server, has just ended. `granted` is the timeout that
  // the session has now.
  void on_delay(Instant now, Duration delay, Duration granted);
  // The client was alive, so that was a false alarm.
  void on_expiry(Instant now, Duration granted);
  // Whether a calm period has ended. An idle session must then try a write: only that shows slow
  // disks.
  bool may_shrink(Instant now);
  // After that write.
  void relax(Instant now);

 private:
  void grow_to(Instant now, Duration needed);

  Duration configured_;
  Duration current_;
  Duration calm_period_ = calm_period_min;
  std::optional<Instant> calm_since_;
  std::optional<Instant> delayed_at_;
  bool has_shrunk_ = false;
};

}  // namespace synod::zkclient
