// Users without a line in /etc/passwd: named by their number, in a group of the same number.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>

namespace synod::machine {

// nullopt: the text is no number of a user.
inline std::optional<std::uint32_t> number_of_user(const std::string& text) {
  constexpr std::uint32_t nobody_at_all = ~std::uint32_t{0};  // "leave it as it is", to chown
  std::uint32_t number = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, number);
  return error == std::errc() && rest == end && !text.empty() && number != nobody_at_all
             ? std::optional(number)
             : std::nullopt;
}

}  // namespace synod::machine
