// Durations as flags, labels, environment variables and query parameters spell them.
//
// One or more terms of a number and a unit: "500ms", "1h", "2.5secs", "1h30m". The units are those
// of Go (ns, us, ms, s, m, h), of Mesos (secs, mins, hrs, days, weeks), and d and w.
#pragma once

#include <optional>
#include <string_view>

#include "platform/base/instant.h"

namespace synod::text {

// Rounded to nanoseconds. nullopt if malformed, negative, or too long for a Duration (292 years).
// A number without a unit is valid only if `default_unit` is given.
std::optional<Duration> parse_duration(std::string_view text,
                                       std::optional<Duration> default_unit = std::nullopt);

}  // namespace synod::text
