// Whether a write makes the state larger: near its limit such writes are refused, and whatever
// makes room is served.
//
// An edge decides, before the log: what it refuses goes into the log as a FailWrite in its place,
// so every replica decides the same and pipelined requests keep their order
// (docs/decisions/client-apis.md).
//
// The records of a Synod cluster may pass the limit by a reserve (docs/decisions/client-apis.md).
//
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "coordination/znode/command.h"
#include "coordination/znode/state.h"

namespace synod::coordinator {

// Answered to what is refused. Every client library knows it: some lose their whole connection, or
// worse, over the younger QUOTAEXCEEDED and THROTTLEDOP.
inline constexpr zkwire::Code state_limit_code = zkwire::Code::system_error;

struct StateLimit {
  std::uint64_t bytes = 0;
  std::uint64_t waiting_bytes = 0;  // of the requests at this edge that are not answered
  std::string_view rights_path;     // synod.rights; if set, only that cluster has the reserve
  bool is_pipelined = false;        // the session has earlier writes that are not applied yet
};

// No write is refused while the state, with that write and what waits, is not above this.
inline std::uint64_t lowest_state_limit(std::uint64_t limit_bytes) {
  return limit_bytes - limit_bytes / 8;
}

// `size_bytes`: of the request.
bool exceeds(const StateLimit& limit, const znode::State& state, const znode::ClientWrite& write,
             std::size_t size_bytes);

// The bytes that the write adds to each top-level znode. What it frees does not count: several
// writes under way may all claim the same. Points into the write.
using GrowthByTop = std::map<std::string_view, std::int64_t>;
GrowthByTop growth_by_top(const StateLimit& limit, const znode::State& state,
                          const znode::ClientWrite& write);

}  // namespace synod::coordinator
