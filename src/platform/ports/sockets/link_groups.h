// The groups of containers' interfaces, by which filters know a container before its address.
//
// An isolated container begins in a group of its own, where it is held: it exchanges nothing with
// other containers. The data plane moves it to its lasting group once its filters are in place.
//
// Source  docs/decisions/network.md; containerizer/host_firewall.sh has the same numbers.
#pragma once

#include <cstdint>
#include <string>

#include "platform/base/checksum.h"

namespace synod::ports {

inline constexpr std::uint32_t internal_link_group = 87;
inline constexpr std::uint32_t isolated_link_group = 88;

// A held interface is in the group LASTING_GROUP * link_tags + link_tag(TASK).
inline constexpr std::uint32_t link_tags = 1U << 24;
inline std::uint32_t link_tag(const std::string& task_id) { return crc32c(0, task_id) % link_tags; }

// In the data plane's directory. It exists if that releases containers, and is not empty once one
// was held.
inline constexpr char held_file[] = "held";

}  // namespace synod::ports
