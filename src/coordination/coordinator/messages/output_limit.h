// The one budget for the unsent responses of a coordinator, in both protocols
// (docs/decisions/client-apis.md).
//
// Purity  A function of its arguments.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace synod::coordinator {

// Half of synod.stateLimit, which follows the machine's memory. Lanes share no counter, so each
// that serves clients has an equal part.
inline std::size_t output_bytes_of_lane(std::uint64_t state_limit_bytes, std::size_t lanes) {
  constexpr std::uint64_t least = 64 << 20;
  constexpr std::uint64_t most = 256 << 20;
  return (state_limit_bytes == 0 ? most : std::clamp(state_limit_bytes / 2, least, most)) / lanes;
}

}  // namespace synod::coordinator
