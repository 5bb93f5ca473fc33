#include "platform/base/backoff.h"

#include <gtest/gtest.h>

#include <set>

#include "platform/base/prng.h"

namespace synod {
namespace {

TEST(Backoff, DoublesUpToTheMaximumAndResets) {
  Backoff backoff(Duration::millis(100), Duration::millis(500));
  for (const int expected : {100, 200, 400, 500, 500}) {
    EXPECT_EQ(backoff.next(0), Duration::millis(expected));
  }
  backoff.reset();
  EXPECT_EQ(backoff.next(0), Duration::millis(100));
}

TEST(Backoff, ClientsThatFailTogetherRetryApart) {
  Prng prng(1);
  std::set<std::int64_t> delays_ms;
  for (int client = 0; client < 200; ++client) {
    delays_ms.insert(
        Backoff(Duration::seconds(1), Duration::seconds(9)).next(prng.next()).millis());
  }
  EXPECT_GT(delays_ms.size(), 100U);
  EXPECT_GE(*delays_ms.begin(), 500);
  EXPECT_LE(*delays_ms.rbegin(), 1000);
}

TEST(Backoff, ExtremeBoundsDoNotOverflow) {
  Backoff wide(Duration::nanos(1), Duration::nanos(INT64_MAX));
  for (int i = 0; i < 100; ++i) {
    EXPECT_GT(wide.next(UINT64_MAX), Duration());
  }
  EXPECT_EQ(Backoff(Duration(), Duration()).next(7), Duration());
  EXPECT_EQ(Backoff(Duration::seconds(5), Duration::seconds(1)).next(0), Duration::seconds(1));
}

}  // namespace
}  // namespace synod
