#include "orchestration/services/core/canary_answers.h"

#include <gtest/gtest.h>

#include "platform/base/prng.h"

namespace synod::services::core {
namespace {

// Of 200 trials of five minutes with ten calls a second, a fifth of them to the new version.
int sent_back(std::uint64_t next_fails_percent, std::uint64_t former_fails_percent) {
  int back = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Prng prng(seed);
    CanaryAnswers answers;
    for (std::int64_t call = 0; call < 3000 && !answers.surely_fails(5); ++call) {
      const bool is_next = prng.below(5) == 0;
      const bool fails = prng.below(100) < (is_next ? next_fails_percent : former_fails_percent);
      answers.hear(is_next, {1, fails ? 1U : 0U}, Instant::from_millis(call * 100));
    }
    back += answers.surely_fails(5) || answers.seems_to_fail(5) ? 1 : 0;
  }
  return back;
}

TEST(CanaryAnswers, WhatFailsAsOftenAsTheFormerVersionStays) {
  EXPECT_EQ(sent_back(0, 0), 0);
  EXPECT_EQ(sent_back(2, 2), 0);
  EXPECT_EQ(sent_back(100, 100), 0) << "the fault lies elsewhere";
  EXPECT_LE(sent_back(20, 20), 10);
}

TEST(CanaryAnswers, WhatFailsMoreOftenGoes) {
  EXPECT_EQ(sent_back(100, 0), 200);
  EXPECT_EQ(sent_back(12, 0), 200);
  EXPECT_EQ(sent_back(40, 20), 200);
}

TEST(CanaryAnswers, ALongGoodTimeHidesNoBadMinute) {
  CanaryAnswers answers;
  answers.hear(true, {1'000'000'000'000, 0}, Instant::from_millis(1000));
  answers.hear(false, {4'000'000'000'000, 0}, Instant::from_millis(1000));
  answers.hear(true, {20, 20}, Instant::from_millis(3'600'000));
  answers.hear(false, {80, 0}, Instant::from_millis(3'600'000));
  EXPECT_EQ(answers.surely_fails(5),
            "within a minute 20 of its 20 requests failed, and 0 of 80 of the old version");
  EXPECT_EQ(answers.surely_fails(100), std::nullopt);
}

}  // namespace
}  // namespace synod::services::core
