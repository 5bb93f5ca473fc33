// IPv4 and IPv6 addresses, and ranges of them in CIDR notation.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace synod::text {

using IpAddress = std::vector<std::uint8_t>;  // 4 or 16 bytes

struct IpPrefix {
  IpAddress address;
  std::size_t bits = 0;

  // Never an address of the other family.
  bool contains(const IpAddress& other) const;
  // As in 10.0.0.1/8.
  bool has_host_bits() const;
};

std::optional<IpAddress> parse_ip_address(std::string_view text);
// Without a slash, that one address.
std::optional<IpPrefix> parse_ip_prefix(std::string_view text);

}  // namespace synod::text
