#include "orchestration/executor/check_rules.h"

#include <algorithm>

namespace synod::executor {

namespace {

// A check without an interval leaves the processor to others all the same.
constexpr Duration interval_min = Duration::millis(10);

}  // namespace

CheckRounds::CheckRounds(const CheckTimes& times, Instant started)
    : times_(times), wake_(started + times.delay) {}

CheckRounds::Due CheckRounds::step(Instant now) {
  if (now < wake_) {
    return Due::nothing;
  }
  if (asking_) {
    answered(now);
    return Due::give_up;
  }
  asking_ = true;
  wake_ = times_.timeout > Duration() ? now + times_.timeout : Instant::max();
  return Due::ask;
}

void CheckRounds::answered(Instant now) {
  asking_ = false;
  wake_ = now + std::max(times_.interval, interval_min);
}

std::optional<Health::Verdict> Health::take(bool passed, Instant now) {
  if (passed) {
    const bool is_news = !was_healthy_ || failures_ > 0;
    was_healthy_ = true;
    failures_ = 0;
    return is_news ? std::optional(Verdict{true, 0, false}) : std::nullopt;
  }
  if (!was_healthy_ && rules_.grace_period > Duration() && now - started_ <= rules_.grace_period) {
    return std::nullopt;
  }
  ++failures_;
  return Verdict{false, failures_, failures_ >= rules_.failures_max};
}

}  // namespace synod::executor
