#include "orchestration/services/jobs/cron.h"
#include "platform/base/text/strings.h"

#include <chrono>
#include <string>
#include <vector>

#include "platform/base/text/strings.h"

namespace synod::services::jobs {
namespace {

constexpr std::int64_t minutes_per_day = 24 * 60;
// 29 February on a given weekday comes once in 40 years at most.
constexpr std::int64_t days_searched = 41 * 366;

struct Field {
  std::string_view name;
  std::uint32_t low;
  std::uint32_t high;
  std::string_view words;  // three letters each, the first for `first_word`
  std::uint32_t first_word;
};
constexpr Field minute_field{"minute", 0, 59, "", 0};
constexpr Field hour_field{"hour", 0, 23, "", 0};
constexpr Field day_field{"day of month", 1, 31, "", 0};
constexpr Field month_field{"month", 1, 12, "JANFEBMARAPRMAYJUNJULAUGSEPOCTNOVDEC", 1};
constexpr Field year_field{"year", 1970, 2099, "", 0};
constexpr Field weekday_field{"day of week", 0, 7, "SUNMONTUEWEDTHUFRISAT", 0};

struct Named {
  std::string_view name;
  std::string_view fields;
};
constexpr Named macros[] = {{"@YEARLY", "0 0 1 1 *"},  {"@ANNUALLY", "0 0 1 1 *"},
                            {"@MONTHLY", "0 0 1 * *"}, {"@WEEKLY", "0 0 * * 0"},
                            {"@DAILY", "0 0 * * *"},   {"@MIDNIGHT", "0 0 * * *"},
                            {"@HOURLY", "0 * * * *"}};

std::int64_t floor_of(std::int64_t value, std::int64_t unit) {
  return value / unit - (value % unit < 0 ? 1 : 0);
}

Error bad(const Field& field, std::string_view item, const std::string& what) {
  constexpr std::size_t shown_max = 80;
  return Error{ErrorCode::invalid_argument,
               std::string(field.name) + " \"" + std::string(item.substr(0, shown_max)) +
                   (item.size() > shown_max ? "..." : "") + "\" " + what};
}

std::optional<std::uint32_t> number_in(std::string_view text) {
  if (text.empty() || text.size() > 6 ||
      text.find_first_not_of("0123456789") != std::string_view::npos) {
    return std::nullopt;
  }
  std::uint32_t number = 0;
  for (const char c : text) {
    number = number * 10 + static_cast<std::uint32_t>(c - '0');
  }
  return number;
}

Result<std::uint32_t> value_of(const Field& field, std::string_view text) {
  if (text.size() == 3 && !field.words.empty()) {
    const std::size_t at = field.words.find(text);
    if (at != std::string_view::npos && at % 3 == 0) {
      return static_cast<std::uint32_t>(at / 3) + field.first_word;
    }
  }
  const auto number = number_in(text);
  if (!number) {
    return bad(field, text, field.words.empty() ? "is not a number" : "is neither number nor name");
  }
  if (*number < field.low || *number > field.high) {
    return bad(field, text,
               "is not from " + std::to_string(field.low) + " to " + std::to_string(field.high));
  }
  return *number;
}

struct Values {
  std::uint32_t from;
  std::uint32_t to;
  std::uint32_t step;
};

// `*`, `5`, `5-10`, each with `/step`; 5/15 goes on to the end.
Result<Values> range_of(const Field& field, std::string_view item) {
  const std::size_t slash = item.find('/');
  const std::string_view range = item.substr(0, slash);
  std::uint32_t step = 1;
  if (slash != std::string_view::npos) {
    const auto number = number_in(item.substr(slash + 1));
    if (!number || *number == 0) {
      return bad(field, item, "needs a number from 1 after the /");
    }
    step = *number;
  }
  std::uint32_t from = field.low;
  std::uint32_t to = &field == &weekday_field ? 6 : field.high;
  if (range != "*") {
    const std::size_t dash = range.find('-');
    SYNOD_TRY_ASSIGN(from, value_of(field, range.substr(0, dash)));
    if (dash != std::string_view::npos) {
      SYNOD_TRY_ASSIGN(to, value_of(field, range.substr(dash + 1)));
      to = &field == &weekday_field && to == 0 && from > 0 ? 7 : to;  // FRI-SUN
    } else if (slash == std::string_view::npos) {
      to = from;
    }
  }
  if (from > to) {
    return bad(field, item, "goes backwards");
  }
  return Values{from, to, step};
}

Result<std::uint64_t> values_of(const Field& field, std::string_view item) {
  SYNOD_TRY_ASSIGN(const Values range, range_of(field, item));
  std::uint64_t values = 0;
  for (std::uint32_t value = range.from; value <= range.to; value += range.step) {
    values |= std::uint64_t{1} << value;
  }
  return values;
}

// "90S", "1H30M", as Go and kubectl have it.
Result<Duration> span_of(std::string_view text) {
  std::int64_t seconds = 0;
  std::size_t from = 0;
  while (from < text.size()) {
    const std::size_t unit = std::min(text.find_first_of("HMS", from), text.size());
    const auto number = number_in(text.substr(from, unit - from));
    if (!number || unit == text.size()) {
      seconds = 0;
      break;
    }
    seconds += std::int64_t{*number} * (text[unit] == 'H' ? 3600 : text[unit] == 'M' ? 60 : 1);
    from = unit + 1;
  }
  if (seconds == 0) {
    return Error{ErrorCode::invalid_argument, "@every needs a duration such as 90s or 1h30m"};
  }
  return Duration::seconds(seconds);
}

}  // namespace

class CronReader {
 public:
  Result<Cron> read(std::string_view text) {
    const std::string loud = text::to_upper(text);
    const std::vector<std::string_view> fields = text::fields(loud, " \t");
    if (!fields.empty() && fields[0].starts_with('@')) {
      return read_word(fields);
    }
    if (fields.size() != 5 && fields.size() != 6) {
      return Error{ErrorCode::invalid_argument,
                   "has " + std::to_string(fields.size()) +
                       " fields and needs 5: minute, hour, day of month, month, day of week; "
                       "a year may follow"};
    }
    SYNOD_TRY(read_plain(minute_field, fields[0], &cron_.minutes_));
    SYNOD_TRY(read_plain(hour_field, fields[1], &cron_.hours_));
    SYNOD_TRY(read_days(fields[2]));
    SYNOD_TRY(read_plain(month_field, fields[3], &cron_.months_));
    cron_.takes_either_day_ = fields[4].starts_with('|');
    const bool has_rule = cron_.takes_either_day_ || fields[4].starts_with('+');
    cron_.has_ambiguous_days_ =
        !has_rule && fields[2].find_first_of("*?") != 0 && fields[4].find_first_of("*?") != 0;
    SYNOD_TRY(read_weekdays(fields[4].substr(has_rule ? 1 : 0)));
    if (fields.size() == 6 && fields[5] != "*") {
      SYNOD_TRY(read_years(fields[5]));
    }
    cron_.is_interval_ = fields[0].starts_with('*') || fields[1].starts_with('*');
    if (!cron_.next(0)) {
      return Error{ErrorCode::invalid_argument, "specifies a date that never occurs"};
    }
    return cron_;
  }

 private:
  Result<Cron> read_word(const std::vector<std::string_view>& words) {
    if (words.size() == 2 && words[0] == "@EVERY") {
      SYNOD_TRY_ASSIGN(cron_.every_, span_of(words[1]));
      return cron_;
    }
    for (const Named& macro : macros) {
      if (words.size() == 1 && words[0] == macro.name) {
        return CronReader().read(macro.fields);
      }
    }
    return Error{ErrorCode::invalid_argument,
                 "may be @hourly, @daily, @weekly, @monthly, @yearly or @every TIME, not " +
                     std::string(words[0])};
  }

  static Status read_plain(const Field& field, std::string_view text, std::uint64_t* values) {
    for (const std::string_view item : text::split(text, ',')) {
      SYNOD_TRY_ASSIGN(const std::uint64_t some, values_of(field, item));
      *values |= some;
    }
    return {};
  }

  Status read_years(std::string_view text) {
    cron_.years_.reset();
    for (const std::string_view item : text::split(text, ',')) {
      SYNOD_TRY_ASSIGN(const Values range, range_of(year_field, item));
      for (std::uint32_t year = range.from; year <= range.to; year += range.step) {
        cron_.years_.set(year - year_field.low);
      }
    }
    return {};
  }

  Status read_days(std::string_view text) {
    for (const std::string_view item : text::split(text, ',')) {
      if (item == "L") {
        cron_.before_last_ |= 1;
      } else if (item.starts_with("L-")) {
        const auto before = number_in(item.substr(2)).value_or(0);
        if (before < 1 || before > 30) {
          return bad(day_field, item, "needs 1 to 30 after the L-");
        }
        cron_.before_last_ |= std::uint64_t{1} << before;
      } else if (item == "LW") {
        cron_.last_working_day_ = true;
      } else if (item.size() > 1 && item.ends_with('W')) {
        SYNOD_TRY_ASSIGN(const std::uint32_t day,
                         value_of(day_field, item.substr(0, item.size() - 1)));
        cron_.nearest_ |= std::uint64_t{1} << day;
      } else {
        SYNOD_TRY_ASSIGN(const std::uint64_t some, values_of(day_field, item));
        cron_.days_ |= some;
      }
    }
    return {};
  }

  Status read_weekdays(std::string_view text) {
    for (const std::string_view item : text::split(text, ',')) {
      const std::size_t hash = item.find('#');
      const bool last = item.size() > 1 && item.ends_with('L');
      if (hash != std::string_view::npos || last) {
        const std::size_t end = last ? item.size() - 1 : hash;
        SYNOD_TRY_ASSIGN(const std::uint32_t day, value_of(weekday_field, item.substr(0, end)));
        const auto nth = last ? 0 : number_in(item.substr(end + 1)).value_or(9);
        if (!last && (nth < 1 || nth > 5)) {
          return bad(weekday_field, item, "needs 1 to 5 after the #");
        }
        cron_.nth_[day % 7] = static_cast<std::uint8_t>(cron_.nth_[day % 7] | 1u << nth);
        continue;
      }
      SYNOD_TRY_ASSIGN(const std::uint64_t some, values_of(weekday_field, item));
      cron_.weekdays_ |= (some & 0x7f) | some >> 7;  // 7 is Sunday, too
    }
    return {};
  }

  Cron cron_;
};

Result<Cron> Cron::parse(std::string_view text) { return CronReader().read(text); }

bool Cron::has_day(std::int64_t day) const {
  using namespace std::chrono;
  const sys_days at{days{day}};
  const year_month_day date{at};
  const auto last = static_cast<unsigned>((date.year() / date.month() / std::chrono::last).day());
  const auto number = static_cast<unsigned>(date.day());
  const unsigned weekday_number = weekday{at}.c_encoding();
  const unsigned nth = (number - 1) / 7 + 1;
  const unsigned said = nth_[weekday_number];
  const bool has_weekday = (weekdays_ >> weekday_number & 1) != 0 || (said >> nth & 1) != 0 ||
                           ((said & 1) != 0 && number + 7 > last);
  if (has_weekday == takes_either_day_) {
    return has_weekday;
  }
  if ((days_ >> number & 1) != 0 || (before_last_ >> (last - number) & 1) != 0) {
    return true;
  }
  // A working day is nearest to itself, Friday to Saturday, Monday to Sunday; all in one month.
  if (weekday_number == 0 || weekday_number == 6) {
    return false;
  }
  const auto wanted = [&](unsigned n) {
    return n >= 1 && n <= last && ((nearest_ >> n & 1) != 0 || (last_working_day_ && n == last));
  };
  const bool friday = weekday_number == 5;
  const bool monday = weekday_number == 1;
  return wanted(number) || (friday && wanted(number + 1)) || (monday && wanted(number - 1)) ||
         (friday && number + 2 == last && wanted(last)) || (monday && number == 3 && wanted(1));
}

std::optional<std::int64_t> Cron::next(std::int64_t local) const {
  using namespace std::chrono;
  const std::int64_t first = floor_of(local + 59, 60);
  std::int64_t day = floor_of(first, minutes_per_day);
  std::int64_t minute = first - day * minutes_per_day;
  const bool ends = !years_.all();
  const sys_days last_of_all = year(year_field.high) / December / 31;
  const std::int64_t end = ends ? last_of_all.time_since_epoch().count() + 1 : day + days_searched;
  for (; day < end; ++day, minute = 0) {
    const year_month_day date{sys_days{days{day}}};
    if (ends &&
        (date.year() < year(year_field.low) ||
         !years_[static_cast<std::size_t>(static_cast<int>(date.year())) - year_field.low])) {
      day = sys_days(date.year() / December / 31).time_since_epoch().count();
      continue;
    }
    if ((months_ >> static_cast<unsigned>(date.month()) & 1) == 0) {
      const sys_days last = date.year() / date.month() / std::chrono::last;
      day = last.time_since_epoch().count();
      continue;
    }
    if (!has_day(day)) {
      continue;
    }
    for (; minute < minutes_per_day; ++minute) {
      if ((hours_ >> (minute / 60) & 1) != 0 && (minutes_ >> (minute % 60) & 1) != 0) {
        return (day * minutes_per_day + minute) * 60;
      }
    }
  }
  return std::nullopt;
}

}  // namespace synod::services::jobs
