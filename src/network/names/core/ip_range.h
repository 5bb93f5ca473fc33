// IPv4 addresses as numbers, and ranges of them in CIDR notation.
//
// Purity  Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace synod::names::core {

// Four decimal numbers without leading zeros; nullopt for any other text.
std::optional<std::uint32_t> parse_ipv4(std::string_view text);
std::string ipv4_text(std::uint32_t address);

struct IpRange {
  std::uint32_t first = 0;
  int prefix = 32;  // 1 to 32

  std::uint32_t size() const { return std::uint32_t{1} << (32 - prefix); }
  std::string at(std::uint32_t offset) const { return ipv4_text(first + offset); }
  // nullopt: it is outside, or no IPv4 address.
  std::optional<std::uint32_t> offset_of(std::string_view address) const;
  bool contains(std::string_view address) const { return offset_of(address).has_value(); }
  bool overlaps(const IpRange& other) const {
    return first - other.first < other.size() || other.first - first < size();
  }

  friend bool operator==(const IpRange&, const IpRange&) = default;
};

// "10.87.0.0/16". nullopt for any other text, and if bits beyond the prefix are set.
std::optional<IpRange> parse_ip_range(std::string_view text);
std::string to_string(const IpRange& range);

// An app's virtual IP is the first address of a range plus its place. Any user may bind these.
inline constexpr IpRange loopback_virtual_ips{0x7f600000, 12};  // 127.96.0.0/12

}  // namespace synod::names::core
