#include "orchestration/services/jobs/zone.h"

#include <algorithm>
#include <array>
#include <chrono>

namespace synod::services::jobs {
namespace {

constexpr std::int64_t day_seconds = 24 * 3600;
// Whatever is farther from UTC is no time zone.
constexpr std::int64_t offset_max = 26 * 3600;

Error damaged(const std::string& what) {
  return Error{ErrorCode::malformed, "a time zone whose " + what};
}

// TZif is big-endian.
class Reader {
 public:
  explicit Reader(ByteView bytes) : bytes_(bytes) {}

  bool ok() const { return ok_; }
  std::uint64_t number(std::size_t size) {
    std::uint64_t value = 0;
    for (const char c : take(size)) {
      value = value << 8 | static_cast<std::uint8_t>(c);
    }
    return value;
  }
  std::int64_t time(std::size_t size) {
    const std::uint64_t value = number(size);
    return size == 4 ? static_cast<std::int32_t>(value) : static_cast<std::int64_t>(value);
  }
  ByteView take(std::uint64_t size) {
    if (size > bytes_.size()) {
      ok_ = false;
      bytes_ = {};
      return {};
    }
    const ByteView taken = bytes_.substr(0, size);
    bytes_.remove_prefix(size);
    return taken;
  }
  ByteView rest() const { return bytes_; }

 private:
  ByteView bytes_;
  bool ok_ = true;
};

struct Counts {
  std::uint64_t utc_flags, standard_flags, leaps, times, types, letters;
  char version;

  std::uint64_t body(std::uint64_t time_size) const {
    return times * time_size + times + types * 6 + letters + leaps * (time_size + 4) +
           standard_flags + utc_flags;
  }
};

Counts read_head(Reader& reader) {
  const bool known = reader.take(4) == "TZif";
  const auto version = static_cast<char>(reader.number(1));
  reader.take(15);
  std::array<std::uint64_t, 6> n{};
  for (std::uint64_t& count : n) {
    count = reader.number(4);
  }
  if (!known) {
    reader.take(UINT64_MAX);
  }
  return {n[0], n[1], n[2], n[3], n[4], n[5], version};
}

}  // namespace

Result<Zone> Zone::parse(ByteView file) {
  Reader reader(file);
  Counts counts = read_head(reader);
  std::size_t size = 4;
  if (counts.version != '\0') {
    reader.take(counts.body(size));  // the same in 32 bits, for old readers
    counts = read_head(reader);
    size = 8;
  }
  const ByteView times = reader.take(counts.times * size);
  const ByteView kinds = reader.take(counts.times);
  const ByteView types = reader.take(counts.types * 6);
  reader.take(counts.body(size) - counts.times * (size + 1) - counts.types * 6);
  if (!reader.ok() || counts.types == 0) {
    return damaged("file is damaged");
  }
  std::vector<std::int32_t> offsets;
  Reader type_reader(types);
  for (std::uint64_t i = 0; i < counts.types; ++i) {
    const std::int64_t offset = type_reader.time(4);
    type_reader.take(2);
    if (offset < -offset_max || offset > offset_max) {
      return damaged("clocks are days from UTC");
    }
    offsets.push_back(static_cast<std::int32_t>(offset));
  }
  Zone zone;
  zone.first_ = offsets.front();
  Reader time_reader(times);
  for (const char kind : kinds) {
    const std::int64_t at = time_reader.time(size);
    const auto type = static_cast<std::uint8_t>(kind);
    if (type >= offsets.size() || (!zone.changes_.empty() && zone.changes_.back().at >= at)) {
      return damaged("changes are out of order");
    }
    zone.changes_.push_back({at, offsets[type]});
  }
  ByteView rule = reader.rest();
  rule = rule.size() < 2 ? ByteView() : rule.substr(1, rule.size() - 2);  // between line ends
  zone.has_rule_ = !rule.empty();
  if (zone.has_rule_) {
    SYNOD_TRY_ASSIGN(const Zone later, from_rule(rule));
    zone.rule_ = later.rule_;
  }
  return zone;
}

class RuleReader {
 public:
  explicit RuleReader(std::string_view text) : text_(text) {}

  Result<Zone> read() {
    Zone zone;
    Zone::Rule& rule = zone.rule_;
    skip_name();
    rule.winter = static_cast<std::int32_t>(-read_time());
    rule.summer = rule.winter;
    if (ok_ && !text_.empty()) {
      skip_name();
      const bool said = !text_.empty() && text_.front() != ',';
      rule.summer = said ? static_cast<std::int32_t>(-read_time()) : rule.winter + 3600;
      rule.changes = true;
      rule.begin = read_day();
      rule.end = read_day();
    }
    zone.first_ = rule.winter;
    if (!ok_ || !text_.empty()) {
      return damaged("rule cannot be read");
    }
    return zone;
  }

 private:
  bool skip(char c) {
    if (text_.empty() || text_.front() != c) {
      return false;
    }
    text_.remove_prefix(1);
    return true;
  }
  void skip_name() {
    std::size_t size = 0;
    if (skip('<')) {
      size = std::min(text_.find('>'), text_.size());
      text_.remove_prefix(size);
      ok_ = ok_ && skip('>');
    } else {
      const auto is_letter = [](char c) {
        return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
      };
      size = static_cast<std::size_t>(std::find_if_not(text_.begin(), text_.end(), is_letter) -
                                      text_.begin());
      text_.remove_prefix(size);
    }
    ok_ = ok_ && size >= 3;
  }
  std::uint32_t read_number(std::uint32_t low, std::uint32_t high) {
    std::uint32_t number = 0;
    std::size_t digits = 0;
    while (digits < 3 && !text_.empty() && text_.front() >= '0' && text_.front() <= '9') {
      number = number * 10 + static_cast<std::uint32_t>(text_.front() - '0');
      text_.remove_prefix(1);
      ++digits;
    }
    ok_ = ok_ && digits > 0 && number >= low && number <= high;
    return ok_ ? number : low;
  }
  // [+-]hh[:mm[:ss]]; a week either way is allowed to days.
  std::int64_t read_time(std::uint32_t hours_max = 24) {
    const bool negative = skip('-');
    if (!negative) {
      skip('+');
    }
    std::int64_t seconds = std::int64_t{read_number(0, hours_max)} * 3600;
    if (skip(':')) {
      seconds += std::int64_t{read_number(0, 59)} * 60;
      if (skip(':')) {
        seconds += read_number(0, 59);
      }
    }
    return negative ? -seconds : seconds;
  }
  Zone::Day read_day() {
    Zone::Day day;
    ok_ = ok_ && skip(',');
    if (skip('M')) {
      day.month = read_number(1, 12);
      ok_ = ok_ && skip('.');
      day.week = read_number(1, 5);
      ok_ = ok_ && skip('.');
      day.day = read_number(0, 6);
    } else {
      const bool julian = skip('J');
      day.kind = julian ? Zone::Day::Kind::julian : Zone::Day::Kind::ordinal;
      day.day = read_number(julian ? 1 : 0, 365);
    }
    if (skip('/')) {
      day.seconds = read_time(167);
    }
    return day;
  }

  std::string_view text_;
  bool ok_ = true;
};

Result<Zone> Zone::from_rule(std::string_view text) { return RuleReader(text).read(); }

std::int64_t Zone::Day::in(int of) const {
  using namespace std::chrono;
  const year y{of};
  sys_days date = y / January / 1;
  if (kind == Kind::month) {
    const std::chrono::month m{month};
    const weekday wanted{day};
    date = week == 5 ? sys_days(y / m / wanted[last]) : sys_days(y / m / wanted[week]);
  } else if (kind == Kind::julian) {
    date += days{day - 1 + (y.is_leap() && day > 59 ? 1 : 0)};  // 29 February is not counted
  } else {
    date += days{day};
  }
  return date.time_since_epoch().count() * day_seconds + seconds;
}

Zone::Span Zone::by_rule(std::int64_t time) const {
  if (!rule_.changes) {
    return {INT64_MIN, INT64_MAX, rule_.winter};
  }
  using namespace std::chrono;
  const std::int64_t day = time / day_seconds;
  const int now = static_cast<int>(year_month_day{sys_days{days{day}}}.year());
  std::vector<Change> changes;
  for (int year = now - 1; year <= now + 1; ++year) {
    changes.push_back({rule_.end.in(year)-rule_.summer, rule_.winter});
    changes.push_back({rule_.begin.in(year)-rule_.winter, rule_.summer});
  }
  // Where summer ends at the moment in which the next one begins, it never ends.
  std::stable_sort(changes.begin(), changes.end(),
                   [](const Change& a, const Change& b) { return a.at < b.at; });
  const auto next =
      std::upper_bound(changes.begin(), changes.end(), time,
                       [](std::int64_t at, const Change& change) { return at < change.at; });
  if (next == changes.begin() || next == changes.end()) {
    return {time, time + 1, rule_.winter};  // not for any year between two others
  }
  return {std::prev(next)->at, next->at, std::prev(next)->offset};
}

Zone::Span Zone::at(std::int64_t time) const {
  const auto next =
      std::upper_bound(changes_.begin(), changes_.end(), time,
                       [](std::int64_t at, const Change& change) { return at < change.at; });
  if (next == changes_.end() && has_rule_) {
    Span span = by_rule(time);
    if (!changes_.empty()) {
      span.begin = std::max(span.begin, changes_.back().at);
    }
    return span;
  }
  Span span{INT64_MIN, INT64_MAX, first_};
  if (next != changes_.begin()) {
    span.begin = std::prev(next)->at;
    span.offset = std::prev(next)->offset;
  }
  if (next != changes_.end()) {
    span.end = next->at;
  }
  return span;
}

}  // namespace synod::services::jobs
