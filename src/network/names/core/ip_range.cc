#include "network/names/core/ip_range.h"

#include <charconv>

#include "platform/base/text/strings.h"

namespace synod::names::core {
namespace {

std::optional<std::uint32_t> decimal_up_to(std::string_view digits, std::uint32_t max) {
  std::uint32_t number = 0;
  const char* const end = digits.data() + digits.size();
  const auto [rest, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  const bool is_plain = error == std::errc() && rest == end && (digits[0] != '0' || digits == "0");
  return is_plain && number <= max ? std::optional(number) : std::nullopt;
}

}  // namespace

std::optional<std::uint32_t> parse_ipv4(std::string_view text) {
  const auto parts = text::split(text, '.');
  std::uint32_t address = 0;
  for (const std::string_view part : parts) {
    const auto number = decimal_up_to(part, 255);
    if (!number) {
      return std::nullopt;
    }
    address = address << 8 | *number;
  }
  return parts.size() == 4 ? std::optional(address) : std::nullopt;
}

std::string ipv4_text(std::uint32_t address) {
  return std::to_string(address >> 24) + "." + std::to_string(address >> 16 & 255) + "." +
         std::to_string(address >> 8 & 255) + "." + std::to_string(address & 255);
}

std::optional<std::uint32_t> IpRange::offset_of(std::string_view address) const {
  const auto number = parse_ipv4(address);
  return number && *number - first < size() ? std::optional(*number - first) : std::nullopt;
}

std::optional<IpRange> parse_ip_range(std::string_view text) {
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos) {
    return std::nullopt;
  }
  const auto first = parse_ipv4(text.substr(0, slash));
  const auto prefix = decimal_up_to(text.substr(slash + 1), 32);
  if (!first || !prefix || *prefix == 0) {
    return std::nullopt;
  }
  const IpRange range{*first, static_cast<int>(*prefix)};
  return *first % range.size() == 0 ? std::optional(range) : std::nullopt;
}

std::string to_string(const IpRange& range) {
  return ipv4_text(range.first) + "/" + std::to_string(range.prefix);
}

}  // namespace synod::names::core
