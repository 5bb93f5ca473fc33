#include "coordination/coordinator/edge/client_facts.h"

namespace synod::coordinator {

void ClientLatency::add(std::uint32_t ms) {
  last = ms;
  min = std::min(min, ms);
  max = std::max(max, ms);
  sum += std::min(ms, UINT32_MAX - sum);
}

}  // namespace synod::coordinator
