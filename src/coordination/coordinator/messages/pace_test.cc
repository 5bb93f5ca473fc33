#include "coordination/coordinator/messages/pace.h"

#include <gtest/gtest.h>

namespace synod::coordinator {
namespace {

// Written, and read back, beside so many writes a second of a hundred bytes each.
Duration time_of_snapshot(std::int64_t nodes, std::int64_t writes_a_second) {
  constexpr std::int64_t node_bytes = 190;
  constexpr std::int64_t write_bytes = 180;
  constexpr std::int64_t piece_bytes = 64 << 10;
  constexpr Duration tick = Duration::millis(10);
  Pace pace;
  const Instant begin = Instant() + Duration::seconds(10);
  for (Instant at = begin - Duration::seconds(2); at < begin; at = at + tick) {
    pace.wrote(at, static_cast<std::size_t>(write_bytes * writes_a_second / 100));
  }
  Instant due = begin;
  Instant wrote = begin;
  for (std::int64_t left = 2 * nodes * node_bytes; left > 0; left -= piece_bytes) {
    for (; wrote <= due; wrote = wrote + tick) {
      pace.wrote(wrote, static_cast<std::size_t>(write_bytes * writes_a_second / 100));
    }
    due = pace.own_next(due, due, piece_bytes);
  }
  return due - begin;
}

TEST(PaceTest, ASnapshotEndsBeforeTheNextIsDue) {
  // Of a million znodes one is due after 100,000 writes, of ten million after 800,000
  // (SnapshotWalker).
  for (const std::int64_t rate : {1'000, 5'000, 10'000, 20'000}) {
    EXPECT_LT(time_of_snapshot(1'000'000, rate), Duration::millis(100'000'000 / rate)) << rate;
    EXPECT_LT(time_of_snapshot(10'000'000, rate), Duration::millis(800'000'000 / rate)) << rate;
  }
}

TEST(PaceTest, WhereNothingIsWrittenASnapshotIsAsFastAsItCanBe) {
  const Instant now = Instant() + Duration::seconds(10);
  EXPECT_LE(Pace().own_next(now, now, 64 << 10), now);
  Pace pace;
  pace.wrote(now, 1000);
  EXPECT_GT(pace.own_next(now, now, 64 << 10), now);
  EXPECT_LE(pace.own_next(now, now + Duration::seconds(1), 64 << 10), now + Duration::seconds(1));
}

}  // namespace
}  // namespace synod::coordinator
