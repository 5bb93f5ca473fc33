// Exponential backoff with jitter: the delay before the next attempt after a failure.
//
//   lane_.after(backoff_.next(lane_.entropy().next()), ...);   // failed
//   backoff_.reset();                                          // succeeded
//
// The ceiling doubles from `initial` to `max`. Each delay is drawn from the upper half below it, so
// clients that failed together do not retry together.
//
// Purity  The caller supplies the random bits.
#pragma once

#include <algorithm>
#include <cstdint>

#include "platform/base/instant.h"

namespace synod {

class Backoff {
 public:
  // Precondition: neither is negative.
  constexpr Backoff(Duration initial, Duration max)
      : initial_(std::min(initial, max)), max_(max), ceiling_(initial_) {}

  // In [ceiling() / 2, ceiling()]; then the ceiling doubles.
  constexpr Duration next(std::uint64_t random) {
    const auto range = static_cast<std::uint64_t>(ceiling_.nanos()) / 2 + 1;
    const Duration delay = ceiling_ - Duration::nanos(static_cast<std::int64_t>(random % range));
    ceiling_ = ceiling_ > max_ / 2 ? max_ : ceiling_ * 2;
    return delay;
  }

  constexpr void reset() { ceiling_ = initial_; }

  // The longest that the next delay can be.
  constexpr Duration ceiling() const { return ceiling_; }

 private:
  Duration initial_;
  Duration max_;
  Duration ceiling_;
};

// The timeout of an attempt that is repeated from the start when it expires. If that stayed fixed,
// work that has become slower than it would never be completed.
// `first`, doubled `doublings` times, but not beyond `limit`; never less than `first`.
inline Duration grown_timeout(Duration first, int doublings, Duration limit) {
  Duration timeout = first;
  for (int i = 0; i < doublings && timeout < limit; ++i) {
    timeout = std::min(timeout * 2, limit);
  }
  return timeout;
}

// A plain connect costs one round trip and no CPU time. Its timeout stays short, because the
// kernel repeats a lost SYN at growing intervals: a new attempt notices a healed network sooner.
inline Duration dial_timeout_limit(bool tls) { return Duration::seconds(tls ? 10 : 2); }

}  // namespace synod
