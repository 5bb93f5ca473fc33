#include "coordination/coordinator/messages/lease_clock.h"

#include <algorithm>

namespace synod::coordinator {

void LeaseClock::set_end(std::int64_t lease, std::int64_t end_ms) {
  forget(lease);
  ends_.emplace(lease, end_ms);
  by_end_.emplace(end_ms, lease);
}

void LeaseClock::renew(std::int64_t lease, std::int64_t ttl_seconds, Instant now) {
  set_end(lease, now.millis() + ttl_seconds * 1000);
}

void LeaseClock::forget(std::int64_t lease) {
  if (const auto old = ends_.extract(lease)) {
    by_end_.erase({old.mapped(), lease});
  }
}

void LeaseClock::clear() {
  ends_.clear();
  by_end_.clear();
}

std::int64_t LeaseClock::seconds_left(std::int64_t lease, Instant now) const {
  const auto found = ends_.find(lease);
  return found == ends_.end() ? 0
                              : std::max<std::int64_t>(found->second - now.millis() - 1, 0) / 1000;
}

std::vector<std::int64_t> LeaseClock::take_due(Instant now, std::size_t count_max) {
  std::vector<std::int64_t> due;
  while (due.size() < count_max && !by_end_.empty() && by_end_.begin()->first < now.millis()) {
    due.push_back(by_end_.begin()->second);
    set_end(due.back(), now.millis() + 1000);
  }
  return due;
}

}  // namespace synod::coordinator
