// Times as Marathon writes them: "2024-05-01T10:00:00.000Z".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace synod::services {

std::string time_text(std::int64_t wall_ms);
// With any number of decimals, or none; nullopt if it is no such time.
std::optional<std::int64_t> time_from(std::string_view text);

}  // namespace synod::services
