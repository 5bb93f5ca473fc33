// A time zone as data: how far its clocks are from UTC, and when that changes.
//
// Read from what /usr/share/zoneinfo holds; after the last change that a file lists, its rule
// (`CET-1CEST,M3.5.0,M10.5.0/3`) goes on for ever.
//
// Source   RFC 8536 (TZif), POSIX.1-2017 section 8.3 (TZ).
// Errors   malformed. Any bytes are read or refused.
// Threads  a value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::services::jobs {

class Zone {
 public:
  // Seconds since 1970 UTC: from `begin` until before `end` clocks are `offset` s ahead of UTC.
  struct Span {
    std::int64_t begin = INT64_MIN;
    std::int64_t end = INT64_MAX;
    std::int32_t offset = 0;
  };

  Zone() = default;  // UTC
  static Result<Zone> parse(ByteView file);
  static Result<Zone> from_rule(std::string_view text);

  // Neighbouring spans may have the same offset.
  Span at(std::int64_t time) const;

 private:
  friend class RuleReader;

  // When summer begins or ends in a year, by the clock that holds until then.
  struct Day {
    enum class Kind : std::uint8_t { month, julian, ordinal };
    Kind kind = Kind::month;
    std::uint32_t month = 1;
    std::uint32_t week = 1;  // 5: the last
    std::uint32_t day = 0;   // of the week from Sunday, or of the year
    std::int64_t seconds = 7200;

    std::int64_t in(int year) const;
  };
  struct Rule {
    std::int32_t winter = 0;  // offsets
    std::int32_t summer = 0;
    bool changes = false;
    Day begin;
    Day end;
  };
  struct Change {
    std::int64_t at = 0;
    std::int32_t offset = 0;
  };

  Span by_rule(std::int64_t time) const;

  std::int32_t first_ = 0;  // offset before all changes
  std::vector<Change> changes_;
  bool has_rule_ = true;
  Rule rule_;
};

}  // namespace synod::services::jobs
