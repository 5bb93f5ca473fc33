// How many processes and threads a task may have. Mesos' messages have no field for it.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace synod::translate {

// In a TaskInfo or ExecutorInfo, or of an app.
inline constexpr char process_limit_label[] = "limits.processes";
inline constexpr std::uint32_t default_process_limit = 4096;
inline constexpr char process_limit_rule[] = "must be a number from 32 to 4194304";

// Of the label's value. The executor's threads must fit, and the kernel takes no more.
inline std::optional<std::uint32_t> process_limit_from(std::string_view text) {
  std::uint32_t number = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_number = error == std::errc() && rest == text.data() + text.size();
  return is_number && number >= 32 && number <= 4'194'304 ? std::optional(number) : std::nullopt;
}

}  // namespace synod::translate
