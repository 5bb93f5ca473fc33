#include "platform/base/text/utc.h"

#include <fmt/format.h>

#include <array>
#include <chrono>

namespace synod::text {
namespace {

constexpr std::int64_t day_ms = 86'400'000;

// Of "" or ".25".
std::optional<int> parse_millisecond(std::string_view fraction) {
  if (fraction.empty()) {
    return 0;
  }
  if (fraction.front() != '.' || fraction.size() == 1 ||
      fraction.find_first_not_of("0123456789", 1) != std::string_view::npos) {
    return std::nullopt;
  }
  int millisecond = 0;
  for (std::size_t i = 1; i <= 3; ++i) {
    millisecond = 10 * millisecond + (i < fraction.size() ? fraction[i] - '0' : 0);
  }
  return millisecond;
}

}  // namespace

UtcTime to_utc(WallTime time) {
  const int in_day = static_cast<int>((time.millis % day_ms + day_ms) % day_ms);
  const std::chrono::days days(time.millis / day_ms - (time.millis % day_ms < 0 ? 1 : 0));
  const std::chrono::year_month_day date{std::chrono::sys_days(days)};
  return {static_cast<int>(date.year()),
          static_cast<int>(static_cast<unsigned>(date.month())),
          static_cast<int>(static_cast<unsigned>(date.day())),
          in_day / 3'600'000,
          in_day / 60'000 % 60,
          in_day / 1000 % 60,
          in_day % 1000};
}

std::string utc_millis(WallTime time) {
  const UtcTime t = to_utc(time);
  return fmt::format("{}T{:02}:{:02}:{:02}.{:03}Z", utc_date(time), t.hour, t.minute, t.second,
                     t.millisecond);
}

std::string utc_seconds(WallTime time) {
  const UtcTime t = to_utc(time);
  return fmt::format("{}T{:02}:{:02}:{:02}Z", utc_date(time), t.hour, t.minute, t.second);
}

std::string utc_date(WallTime time) {
  const UtcTime t = to_utc(time);
  return fmt::format("{:04}-{:02}-{:02}", t.year, t.month, t.day);
}

std::optional<WallTime> parse_utc(std::string_view text) {
  constexpr std::string_view form = "dddd-dd-ddTdd:dd:dd";
  if (text.size() <= form.size() || text.back() != 'Z') {
    return std::nullopt;
  }
  std::array<int, 6> numbers{};
  std::size_t at = 0;
  for (std::size_t i = 0; i < form.size(); ++i) {
    if (form[i] == 'd' && text[i] >= '0' && text[i] <= '9') {
      numbers[at] = 10 * numbers[at] + (text[i] - '0');
    } else if (form[i] != 'd' && text[i] == form[i]) {
      ++at;
    } else {
      return std::nullopt;
    }
  }
  const auto& [year, month, day, hour, minute, second] = numbers;
  const std::chrono::year_month_day date{std::chrono::year(year),
                                         std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day))};
  const auto millisecond =
      parse_millisecond(text.substr(form.size(), text.size() - form.size() - 1));
  if (!millisecond || !date.ok() || hour > 23 || minute > 59 || second > 59) {
    return std::nullopt;
  }
  const std::int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
  const std::int64_t seconds = (hour * 60 + minute) * 60 + second;
  return WallTime{days * day_ms + seconds * 1000 + *millisecond};
}

}  // namespace synod::text
