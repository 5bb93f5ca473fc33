#include "coordination/coordinator/engine/disk_watch.h"

#include <gtest/gtest.h>

namespace synod::coordinator {
namespace {

class DiskWatchTest : public testing::Test {
 protected:
  // One local flush, during which the others commit in `others_ms`; 0: they commit nothing.
  bool flush(std::int64_t ms, std::int64_t others_ms) {
    watch_.waits(now_);
    if (others_ms != 0) {
      watch_.committed_by_others(Duration::millis(others_ms));
    }
    now_ = after(ms);
    return watch_.flushed(now_, Duration::millis(ms), false);
  }

  int flushes_until_hand_over(std::int64_t ms, std::int64_t others_ms) {
    watch_.begin();
    for (int count = 1; count <= 100; ++count) {
      if (flush(ms, others_ms)) {
        return count;
      }
    }
    return 0;
  }

  Instant after(std::int64_t ms) const { return now_ + Duration::millis(ms); }

  DiskWatch watch_;
  Instant now_ = Instant::from_nanos(0);
};

TEST_F(DiskWatchTest, a_disk_as_fast_as_usual_keeps_the_leadership) {
  EXPECT_EQ(flushes_until_hand_over(39, 1), 0);
}

TEST_F(DiskWatchTest, eight_slow_flushes_in_a_row_are_enough) {
  EXPECT_EQ(flushes_until_hand_over(40, 5), 8);
}

TEST_F(DiskWatchTest, slower_ones_take_a_second_together) {
  EXPECT_EQ(flushes_until_hand_over(300, 5), 4);
  EXPECT_EQ(flushes_until_hand_over(900, 5), 3);
  EXPECT_EQ(watch_.comparison(now_), "a flush took 900 ms, they commit in 5 ms");
}

TEST_F(DiskWatchTest, a_quick_one_between_them_forgives) {
  for (int round = 0; round < 20; ++round) {
    EXPECT_FALSE(flush(400, 5));
    EXPECT_FALSE(flush(400, 5));
    EXPECT_FALSE(flush(1, 0));
  }
}

TEST_F(DiskWatchTest, where_all_disks_are_slow_nobody_is_better) {
  EXPECT_EQ(flushes_until_hand_over(300, 0), 0);
  EXPECT_EQ(flushes_until_hand_over(1200, 1190), 0);
  EXPECT_EQ(flushes_until_hand_over(2000, 1100), 0);
  watch_.waits(now_);
  watch_.committed_by_others(Duration::millis(1200));
  EXPECT_FALSE(watch_.stalled(after(9599)));
  EXPECT_TRUE(watch_.stalled(after(9600)));
}

TEST_F(DiskWatchTest, a_flush_that_does_not_end_is_not_waited_for) {
  watch_.waits(now_);
  EXPECT_FALSE(watch_.stalled(after(5000)));
  watch_.committed_by_others(Duration::millis(5));
  EXPECT_FALSE(watch_.stalled(after(999)));
  EXPECT_TRUE(watch_.stalled(after(1000)));
  EXPECT_FALSE(watch_.flushed(now_, Duration::millis(1), false));
  EXPECT_FALSE(watch_.stalled(after(5000)));
}

TEST_F(DiskWatchTest, a_leader_that_was_idle_has_as_long_as_any_other) {
  EXPECT_FALSE(flush(10, 1));
  now_ = after(60'000);
  watch_.waits(now_);
  EXPECT_FALSE(watch_.stalled(after(5000)));
  watch_.committed_by_others(Duration::millis(5));
  EXPECT_FALSE(watch_.stalled(after(999)));
  EXPECT_TRUE(watch_.stalled(after(1000)));
}

TEST_F(DiskWatchTest, a_slow_disk_is_named_with_its_flush_time) {
  flush(5, 0);
  EXPECT_EQ(watch_.slowness(after(5000)), "");
  watch_.waits(now_);
  EXPECT_EQ(watch_.slowness(after(1000)),
            "the local disk is slow: a flush is taking more than 1000 ms");
  flush(1200, 0);
  EXPECT_EQ(watch_.slowness(now_), "the local disk is slow: its last flush took 1200 ms");
}

}  // namespace
}  // namespace synod::coordinator
