#include "orchestration/executor/check_rules.h"

#include <algorithm>
#include <utility>

namespace synod::executor {

namespace {

// A check without an interval leaves the processor to others all the same.
constexpr Duration interval_min = Duration::millis(10);

// So a pass is noticed within a tenth of the time that the task took to start.
Duration startup_pause(Duration age) {
  return age < Duration::seconds(60)
             ? std::clamp(age / 10, Duration::millis(100), Duration::seconds(1))
             : Duration::seconds(5);
}

}  // namespace

CheckRounds::CheckRounds(const CheckTimes& times, Instant started)
    : times_(times),
      started_(started),
      is_starting_(times.startup.has_value()),
      regular_at_(started + times.delay),
      other_at_(times.startup ? started + *times.startup : Instant::max()) {}

Instant CheckRounds::wake() const { return std::min(regular_at_, other_at_); }

CheckRounds::Due CheckRounds::step(Instant now) {
  if (now < wake()) {
    return Due::nothing;
  }
  if (asking_ && now >= other_at_) {
    answered(false, now);
    return Due::give_up;
  }
  asking_ = true;
  is_startup_probe_ = now < regular_at_;
  regular_at_ = is_startup_probe_ ? regular_at_ : Instant::max();
  other_at_ = times_.timeout > Duration() ? now + times_.timeout : Instant::max();
  return Due::ask;
}

void CheckRounds::answered(bool passed, Instant now) {
  asking_ = false;
  if (!is_startup_probe_) {
    regular_at_ = now + std::max(times_.interval, interval_min);
    is_starting_ = is_starting_ && !passed;
  }
  other_at_ = is_starting_ && !passed ? std::max(now + startup_pause(now - started_),
                                                 started_ + times_.startup.value_or(Duration()))
                                      : Instant::max();
}

std::optional<Health::Verdict> Health::take(bool passed, Instant now, bool is_startup_probe) {
  const bool is_news = std::exchange(is_healthy_, passed) != passed;
  if (passed) {
    was_healthy_ = was_healthy_ || !is_startup_probe;
    failures_ = 0;
    return is_news ? std::optional(Verdict{true, 0, false}) : std::nullopt;
  }
  const bool in_grace_period =
      !was_healthy_ && rules_.grace_period > Duration() && now - started_ <= rules_.grace_period;
  if (is_startup_probe || in_grace_period) {
    return is_news ? std::optional(Verdict{false, 0, false}) : std::nullopt;
  }
  ++failures_;
  return Verdict{false, failures_, failures_ >= rules_.failures_max};
}

}  // namespace synod::executor
