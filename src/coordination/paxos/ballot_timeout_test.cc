#include "coordination/paxos/ballot_timeout.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace synod::paxos {
namespace {

class BallotTimeoutTest : public ::testing::Test {
 protected:
  BallotTimeoutTest() { options_.ballot_timeout_max = Duration::seconds(20); }

  // The timeout of a new ballot, which then expires.
  std::int64_t expire() {
    timeout_.on_ballot(now_, options_);
    now_ = now_ + timeout_.current(options_);
    return current();
  }
  std::int64_t current() const { return timeout_.current(options_).millis(); }

  Options options_;
  BallotTimeout timeout_;
  Instant now_ = Instant::from_millis(1000);
};

TEST_F(BallotTimeoutTest, doubles_up_to_the_limit_until_a_slot_is_chosen) {
  for (const std::int64_t ms : {1000, 1000, 2000, 4000, 8000, 16'000, 20'000, 20'000}) {
    EXPECT_EQ(expire(), ms);
  }
  timeout_.on_chosen();
  EXPECT_EQ(current(), 1000);
  EXPECT_EQ(expire(), 1000);
}

TEST_F(BallotTimeoutTest, ballots_that_collide_add_nothing) {
  for (int i = 0; i < 20; ++i) {
    now_ = now_ + Duration::millis(10);
    timeout_.on_ballot(now_, options_);
  }
  EXPECT_EQ(current(), 1000);
}

TEST_F(BallotTimeoutTest, slow_flushes_prolong_an_election_but_not_failure_detection) {
  timeout_.on_flush(Duration::seconds(2));
  EXPECT_EQ(current(), 1000);
  EXPECT_EQ(expire(), 9000);
  EXPECT_TRUE(timeout_.describe_expiry(options_).ends_with("its last flush took 2000 ms"));
}

}  // namespace
}  // namespace synod::paxos
