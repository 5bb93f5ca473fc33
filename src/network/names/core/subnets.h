// A node's /24 of the container overlay.
//
// Purity  Pure.
#pragma once

#include <optional>
#include <string_view>

#include "network/names/core/ip_range.h"

namespace synod::names::core {

// Of an agent whose subnet does not follow from its address. The agent's row of the table repeats
// it, as a label that is named by the agent's id.
inline constexpr char subnet_attribute[] = "container_subnet";

// `assigned` if that is a /24 of the range; otherwise by the low bits of `machine`. nullopt: that
// is no IPv4 address that others could reach. Precondition: the range is larger than a /24.
inline std::optional<IpRange> overlay_subnet(const IpRange& range, std::string_view machine,
                                             std::string_view assigned = "") {
  const auto address = parse_ipv4(machine);
  if (!address || *address == 0 || *address >> 24 == 127) {
    return std::nullopt;
  }
  const auto given = parse_ip_range(assigned);
  return given && given->prefix == 24 && range.overlaps(*given)
             ? *given
             : IpRange{range.first + (*address << 8) % range.size(), 24};
}

}  // namespace synod::names::core
