// Wall-clock time as a UTC date and as text.
//
// Source  RFC 3339, section 5.6.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "platform/base/instant.h"

namespace synod::text {

// For formats that other systems dictate.
struct UtcTime {
  int year = 1970;
  int month = 1;  // from 1
  int day = 1;    // from 1
  int hour = 0;
  int minute = 0;
  int second = 0;
  int millisecond = 0;
};

UtcTime to_utc(WallTime time);

// "2024-05-01T10:00:00.250Z"
std::string utc_millis(WallTime time);
// "2024-05-01T10:00:00Z"
std::string utc_seconds(WallTime time);
// "2024-05-01"
std::string utc_date(WallTime time);

// Reads "2024-05-01T10:00:00Z", with any number of decimals; those beyond the third are dropped.
std::optional<WallTime> parse_utc(std::string_view text);

}  // namespace synod::text
