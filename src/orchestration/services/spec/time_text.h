// Times as Marathon writes them: "2024-05-01T10:00:00.000Z".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "platform/base/text/utc.h"

namespace synod::services {

inline std::string time_text(std::int64_t wall_ms) { return text::utc_millis(WallTime{wall_ms}); }
// With any number of decimals, or none; nullopt if it is no such time.
inline std::optional<std::int64_t> time_from(std::string_view written) {
  const auto time = text::parse_utc(written);
  return time ? std::optional(time->millis) : std::nullopt;
}

}  // namespace synod::services
