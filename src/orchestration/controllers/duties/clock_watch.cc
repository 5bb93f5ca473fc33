#include "orchestration/controllers/duties/clock_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "orchestration/controllers/duties/duty.h"

namespace synod::duties {
namespace {

// Twice as long as a report may be under way.
constexpr std::int64_t clock_skew_ms_max = 10'000;
constexpr Duration clock_reading_life = Duration::seconds(300);

}  // namespace

void ClockWatch::note(const std::string& host, WallTime its_time) {
  const std::int64_t ahead_ms = its_time.millis - lane_.wall().millis;
  Reading& last = readings_[host];
  last = {lane_.now(), ahead_ms, std::abs(ahead_ms - last.ahead_ms) < clock_skew_ms_max};
}

// Against the median, because the wrong clock may be this master's.
std::vector<master::Problem> ClockWatch::problems() const {
  const nodes::NodeRound* round = nodes_.last_round();
  std::vector<std::pair<std::int64_t, std::string>> recent;
  for (const auto& [host, one] : readings_) {
    if (one.is_confirmed && lane_.now() - one.at < clock_reading_life) {
      recent.emplace_back(one.ahead_ms, host);
    }
  }
  if (round == nullptr || recent.empty()) {
    return {};
  }
  std::ranges::sort(recent);
  const std::int64_t usual_ms = std::clamp<std::int64_t>(0, recent[(recent.size() - 1) / 2].first,
                                                         recent[recent.size() / 2].first);
  std::vector<master::Problem> all;
  for (const auto& [ahead_ms, host] : recent) {
    if (const std::int64_t skew_ms = std::abs(ahead_ms - usual_ms); skew_ms > clock_skew_ms_max) {
      const std::string name = name_at(*round, host);
      all.push_back(
          {"ClockSkew",
           fmt::format("the clock of {} is {} s {} those of the other nodes", name,
                       (skew_ms + 500) / 1000, ahead_ms > usual_ms ? "ahead of" : "behind"),
           name});
    }
  }
  return all;
}

}  // namespace synod::duties
