#include "coordination/coordinator/engine/session_clock.h"

#include <algorithm>

namespace synod::coordinator {
namespace {

// Heard since the clock last moved: its time begins with the next move. Else a session would be
// silent since before it was heard, and end too early.
constexpr Duration just_now = Duration::nanos(INT64_MAX);

}  // namespace

void SessionClock::begin(Instant now) {
  last_ = now;
  served_ = Duration();
  heard_.clear();
  told_.clear();
}

void SessionClock::touch(SessionId session) {
  heard_[session] = just_now;
  told_.erase(session);
}

std::vector<SessionId> SessionClock::expired(Instant now, Duration step_max,
                                             const znode::State& state) {
  served_ = served_ + std::clamp(now - last_, Duration(), step_max);
  last_ = now;
  std::vector<SessionId> silent;
  for (const auto& [id, session] : state.sessions()) {
    Duration& heard = heard_.try_emplace(id, just_now).first->second;
    if (heard == just_now) {
      heard = served_;
    } else if (served_ - heard > Duration::millis(session.timeout_ms) && told_.insert(id).second) {
      silent.push_back(id);
    }
  }
  std::erase_if(heard_, [&](const auto& one) { return state.find_session(one.first) == nullptr; });
  std::erase_if(told_, [&](SessionId id) { return state.find_session(id) == nullptr; });
  return silent;
}

}  // namespace synod::coordinator
