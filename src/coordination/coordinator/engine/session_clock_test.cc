#include "coordination/coordinator/engine/session_clock.h"

#include <gtest/gtest.h>

namespace synod::coordinator {
namespace {

constexpr SessionId session(0x100000000000001);
constexpr Duration timeout = Duration::seconds(2);
// A timer is always a little late.
constexpr Duration look = Duration::micros(125'100);

znode::State state_with_the_session() {
  znode::State state;
  znode::Command command;
  command.session = session;
  command.request =
      znode::CreateSession{1, static_cast<std::int32_t>(timeout.millis()), Bytes(16, 'p'), 1};
  EXPECT_EQ(state.apply(znode::BatchHeader{}, command).outcome.code, zkwire::Code::ok);
  return state;
}

// How long a session is silent until it ends, when it was last heard so long after a look.
Duration silence_until_the_end(Duration after_look) {
  const znode::State state = state_with_the_session();
  SessionClock clock;
  Instant now;
  clock.begin(now);
  for (int i = 0; i < 3; ++i) {
    now = now + look;
    EXPECT_TRUE(clock.expired(now, look * 2, state).empty());
  }
  const Instant heard = now + after_look;
  clock.touch(session);
  do {
    now = now + look;
  } while (clock.expired(now, look * 2, state).empty());
  return now - heard;
}

TEST(SessionClock, a_session_never_ends_before_its_timeout) {
  for (std::int64_t ms = 0; ms < look.millis(); ++ms) {
    const Duration silence = silence_until_the_end(Duration::millis(ms));
    EXPECT_GE(silence, timeout) << ms;
    EXPECT_LE(silence, timeout + look * 2) << ms;
  }
}

}  // namespace
}  // namespace synod::coordinator
