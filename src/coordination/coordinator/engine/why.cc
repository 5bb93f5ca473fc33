// Whether this server serves, and whether its state is full.
#include "coordination/coordinator/engine/engine.h"
#include "coordination/coordinator/messages/state_limit.h"

namespace synod::coordinator {

// Each side dials: it may be heard and not be reached.
bool Engine::speaks_to_leader() const {
  return role_.leader != NodeId() && links_ != nullptr && links_->up(role_.leader);
}

std::string Engine::why_not_serving() const {
  const auto is_connected = [this](NodeId node) { return links_ != nullptr && links_->up(node); };
  return outage_reason({options_.self, options_.members, *core_, role_, lost_,
                        wanted_peers().empty(), is_connected, !options_.founds_after});
}

// Edges refuse by what waits, too: full is a little below the limit. Room is well below it, so that
// a state which stays near the limit is said once.
void Engine::watch_state_limit() {
  const std::uint64_t limit = options_.state_limit_bytes;
  if (limit == 0) {
    return;
  }
  const std::uint64_t size = size_bytes(shared_.state.counts());
  if (!state_full_ && size > limit - limit / 50) {
    state_full_ = true;
    lane_.log().warning("engine",
                        "the state takes {} bytes and its limit (synod.stateLimit) is {}: writes "
                        "that enlarge it are rejected with code {}, all other requests are served",
                        size, limit, static_cast<int>(state_limit_code));
  } else if (state_full_ && size < limit - limit / 20) {
    state_full_ = false;
    lane_.log().info("engine", "the state is below its limit again: {} of {} bytes", size, limit);
  }
}

}  // namespace synod::coordinator
