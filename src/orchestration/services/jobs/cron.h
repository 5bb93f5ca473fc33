// Schedules as people write them: five fields and perhaps a year, or a word such as @daily.
//
// Fields are lists of values, ranges and steps: `*/15 8-18 * * MON-FRI`. Days also know L (the
// last), L-3 (three days before it), 15W (the weekday nearest to the 15th), LW (the last weekday),
// FRI#2 (the second Friday) and FRIL (the last one). A day must match both of its fields, as in
// Metronome: `0 0 13 * FRI` is Friday the 13th. `+FRI` says so explicitly, and with `|FRI` one of
// the two suffices, as in a crontab. `@every 90s` counts from 1970-01-01 00:00 UTC, whoever asks.
//
// Source   crontab(5); dcos/metronome, CronSpec.scala.
// Errors   parse: invalid_argument that names the field, also for what never comes (31 February).
// Threads  a value.
#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <optional>
#include <string_view>

#include "platform/base/instant.h"
#include "platform/base/result.h"

namespace synod::services::jobs {

class Cron {
 public:
  static Result<Cron> parse(std::string_view text);

  // The first time at or after `local`, both in seconds since 1970-01-01 00:00 on the clock on the
  // wall. Precondition: every() is 0.
  std::optional<std::int64_t> next(std::int64_t local) const;

  // Wanted every so many minutes or hours, not at an hour of its own: such a schedule takes a
  // change of the clocks as it comes.
  bool is_interval() const { return is_interval_; }
  // Both day fields restrict it, and it does not say how they combine.
  bool has_ambiguous_days() const { return has_ambiguous_days_; }
  // Of @every; else 0.
  Duration every() const { return every_; }

 private:
  friend class CronReader;
  bool has_day(std::int64_t day) const;

  std::uint64_t minutes_ = 0;  // bit n: minute n
  std::uint64_t hours_ = 0;
  std::uint64_t months_ = 0;       // from bit 1
  std::uint64_t days_ = 0;         // from bit 1
  std::uint64_t before_last_ = 0;  // L is bit 0, L-3 bit 3
  bool last_working_day_ = false;
  std::uint64_t nearest_ = 0;             // 15W is bit 15
  std::uint64_t weekdays_ = 0;            // bit 0: Sunday
  std::array<std::uint8_t, 7> nth_ = {};  // of each weekday: bit n the nth, bit 0 the last
  std::bitset<130> years_ = std::bitset<130>().set();  // from 1970 on; all: for ever
  bool is_interval_ = false;
  bool has_ambiguous_days_ = false;
  bool takes_either_day_ = false;
  Duration every_;
};

}  // namespace synod::services::jobs
