#include "network/names/calls/tally.h"

#include <algorithm>
#include <numeric>

namespace synod::names::calls {

const char* to_string(Kind kind) {
  return kind == Kind::requests ? "requests" : kind == Kind::overdue ? "overdue" : "connections";
}

Numbers Numbers::of_request(int status, Duration took) {
  Numbers one;
  one.count = 1;
  one.failed = status == 0 || status >= 500 ? 1 : 0;
  one.micros = static_cast<std::uint64_t>(took.micros());
  const auto bound = std::lower_bound(time_bounds_us.begin(), time_bounds_us.end(), took.micros());
  one.by_time[static_cast<std::size_t>(bound - time_bounds_us.begin())] = 1;
  return one;
}

Numbers& Numbers::operator+=(const Numbers& other) {
  count += other.count;
  failed += other.failed;
  micros += other.micros;
  for (std::size_t i = 0; i < by_time.size(); ++i) {
    by_time[i] += other.by_time[i];
  }
  return *this;
}

std::uint64_t Numbers::timed() const {
  return std::accumulate(by_time.begin(), by_time.end(), std::uint64_t{0});
}

std::optional<std::int64_t> Numbers::within_us(std::uint64_t percent) const {
  const std::uint64_t all = timed();
  std::uint64_t below = 0;
  for (std::size_t i = 0; all != 0 && i < time_bounds_us.size(); ++i) {
    below += by_time[i];
    if (below * 100 >= all * percent) {
      return time_bounds_us[i];
    }
  }
  return std::nullopt;
}

}  // namespace synod::names::calls
