#include "coordination/coordinator/engine/disk_watch.h"

#include <fmt/format.h>

#include <algorithm>

namespace synod::coordinator {
namespace {

// From here on the flushes of an election take about as long as the shortest election timeout.
constexpr Duration flush_delays_elections = Duration::millis(100);

}  // namespace

void DiskWatch::begin() {
  slow_ = 0;
  slow_together_ = Duration();
  others_.reset();
}

void DiskWatch::waits(Instant now) {
  if (!waiting_) {
    waiting_ = true;
    since_ = now;
    others_.reset();
  }
}

void DiskWatch::committed_by_others(Duration took) {
  others_ = std::min(others_.value_or(took), took);
}

bool DiskWatch::flushed(Instant now, Duration took, bool waits) {
  const bool held_back =
      took >= options_.slow_flush && others_.has_value() && took >= *others_ * options_.slow_factor;
  slow_ = held_back ? slow_ + 1 : 0;
  slow_together_ = held_back ? slow_together_ + took : Duration();
  waiting_ = waits;
  since_ = now;
  last_flush_ = took;
  last_others_ = others_.value_or(Duration());
  others_.reset();
  return slow_ >= options_.slow_flushes_max ||
         (slow_ >= options_.slow_flushes_min && slow_together_ >= options_.slow_together_max);
}

bool DiskWatch::stalled(Instant now) const {
  return waiting_ && others_.has_value() &&
         now - since_ >= std::max(options_.stall_max, *others_ * options_.stall_factor);
}

std::string DiskWatch::comparison(Instant now) const {
  if (stalled(now)) {
    return fmt::format("a flush has taken {} ms so far, they commit in {} ms",
                       (now - since_).millis(), others_.value_or(Duration()).millis());
  }
  return fmt::format("a flush took {} ms, they commit in {} ms", last_flush_.millis(),
                     last_others_.millis());
}

// The text changes at most twice for each flush, since every change is logged.
std::string DiskWatch::slowness(Instant now) const {
  if (waiting_ && now - since_ >= std::max(options_.stall_max, last_flush_ * 2)) {
    return fmt::format("the local disk is slow: a flush is taking more than {} ms",
                       options_.stall_max.millis());
  }
  if (last_flush_ >= flush_delays_elections) {
    return fmt::format("the local disk is slow: its last flush took {} ms", last_flush_.millis());
  }
  return "";
}

}  // namespace synod::coordinator
