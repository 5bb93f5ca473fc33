#include "orchestration/services/spec/time_text.h"

#include <fmt/format.h>

#include <array>
#include <chrono>

namespace synod::services {
namespace {

constexpr std::int64_t ms_per_day = 24 * 3600 * 1000;

}  // namespace

std::string time_text(std::int64_t wall_ms) {
  const std::int64_t in_day = ((wall_ms % ms_per_day) + ms_per_day) % ms_per_day;
  const std::chrono::days days((wall_ms - in_day) / ms_per_day);
  const std::chrono::year_month_day date{std::chrono::sys_days(days)};
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     in_day / 3'600'000, in_day / 60'000 % 60, in_day / 1000 % 60, in_day % 1000);
}

std::optional<std::int64_t> time_from(std::string_view text) {
  constexpr std::string_view form = "dddd-dd-ddTdd:dd:dd";
  if (text.size() < form.size() + 1 || text.back() != 'Z') {
    return std::nullopt;
  }
  std::array<int, 6> numbers{};
  std::size_t number = 0;
  for (std::size_t i = 0; i < form.size(); ++i) {
    const bool is_digit = text[i] >= '0' && text[i] <= '9';
    if (form[i] == 'd' ? !is_digit : text[i] != form[i]) {
      return std::nullopt;
    }
    if (form[i] == 'd') {
      numbers[number] = 10 * numbers[number] + (text[i] - '0');
    } else {
      ++number;
    }
  }
  std::int64_t milli = 0;
  std::string_view rest = text.substr(form.size(), text.size() - form.size() - 1);
  if (!rest.empty() && (rest.front() != '.' || rest.size() == 1)) {
    return std::nullopt;
  }
  for (std::size_t i = 1; i <= 3 || i < rest.size(); ++i) {
    const char c = i < rest.size() ? rest[i] : '0';
    if (c < '0' || c > '9') {
      return std::nullopt;
    }
    milli = i <= 3 ? 10 * milli + (c - '0') : milli;
  }
  const auto& [year, month, day, hour, minute, second] = numbers;
  const std::chrono::year_month_day date{std::chrono::year(year),
                                         std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day))};
  if (!date.ok() || hour > 23 || minute > 59 || second > 59) {
    return std::nullopt;
  }
  const std::int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
  return days * ms_per_day + ((hour * 60 + minute) * 60 + second) * 1000LL + milli;
}

}  // namespace synod::services
