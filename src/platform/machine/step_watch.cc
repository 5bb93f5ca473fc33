#include "platform/machine/step_watch.h"

#include <time.h>

namespace synod::machine {
namespace {

// Whoever reads the log is to know why others waited; once in a while.
constexpr Duration worth_a_word = Duration::millis(250);
constexpr Duration between_words = Duration::seconds(10);

std::int64_t nanos_of(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return static_cast<std::int64_t>(time.tv_sec) * 1'000'000'000 + time.tv_nsec;
}

std::int64_t second_of(Instant at) { return at.millis() / 1000; }

}  // namespace

void StepWatch::look(Instant* clock, Duration* work) {
  *clock = Instant::from_nanos(nanos_of(CLOCK_BOOTTIME));
  *work = Duration::nanos(nanos_of(CLOCK_THREAD_CPUTIME_ID));
}

void StepWatch::measure(const char* kind, Log& log) {
  Instant clock;
  Duration work;
  look(&clock, &work);
  const Duration took = clock - clock_;
  const Duration worked = work - work_;
  clock_ = clock;
  work_ = work;
  const std::int64_t number = second_of(clock);
  Second& second = seconds_[static_cast<std::size_t>(number) % seconds_.size()];
  if (second.number != number) {
    second = {number, {}};
  }
  if (took > second.steps.longest.took) {
    second.steps.longest = {took, worked, what_.empty() ? kind : what_};
  }
  if (worked > second.steps.busiest.worked) {
    second.steps.busiest = {took, worked, what_.empty() ? kind : what_};
  }
  if (worked >= worth_a_word && clock - said_at_ >= between_words) {
    said_at_ = clock;
    log.warning("lane", "the event loop was blocked for {} ms: {}", took.millis(),
                what_.empty() ? kind : what_);
  }
  what_.clear();
}

ports::Steps StepWatch::lately(Duration span) const {
  ports::Steps worst;
  const std::int64_t since = second_of(clock_) - span.seconds();
  for (const Second& second : seconds_) {
    if (second.number >= since) {
      worst = ports::worst_of(worst, second.steps);
    }
  }
  return worst;
}

}  // namespace synod::machine
