#include "cli/duties/snapshots.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <ranges>

#include "platform/base/prng.h"
#include "platform/base/text/utc.h"

namespace synod::cli {
namespace {

constexpr std::int64_t an_hour_s = 3600;

BackupSnapshot snapshot_at(const std::string& id, std::int64_t hour, std::int64_t number) {
  const std::string time = text::utc_seconds({(500'000 + hour) * an_hour_s * 1000});
  return {id, time.substr(0, time.size() - 1), "/db", "all", {}, number};
}

std::string ids_in_order(BackupSnapshots all) {
  sort_newest_first(&all);
  std::string ids;
  for (const BackupSnapshot& one : all) {
    ids += one.id;
  }
  return ids;
}

TEST(Snapshots, NoClockChangesTheirOrderOrHalvesTheirRetention) {
  constexpr std::int64_t kept = 24;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Prng random(seed);
    BackupSnapshots all;
    for (std::int64_t run = 1; run <= 100; ++run) {
      const bool is_wrong = seed % 2 == 0 && random.chance(1, 4);
      all.push_back(snapshot_at(std::to_string(run),
                                run + (is_wrong ? random.between(-9000, 9000) : 0), run));
      sort_newest_first(&all);
      ASSERT_TRUE(std::ranges::is_sorted(all, std::greater(), &BackupSnapshot::number)) << seed;
      for (const std::string& id : expired_snapshots(all, kept * an_hour_s, an_hour_s)) {
        ASSERT_GT(run - std::stoll(id), seed % 2 == 0 ? kept / 2 : kept) << seed;
        std::erase_if(all, [&id](const BackupSnapshot& one) { return one.id == id; });
      }
    }
    EXPECT_LE(all.size(), seed % 2 == 0 ? 2 * kept : kept + 1) << seed;
  }
}

TEST(Snapshots, ThoseOfEarlierReleasesKeepTheirPlaceAcrossAnUpgradeAndARollback) {
  EXPECT_EQ(ids_in_order({snapshot_at("e", 5, 9), snapshot_at("a", 1, 0), snapshot_at("d", 4, 0),
                          snapshot_at("c", 3, 7), snapshot_at("b", 2, 0)}),
            "edcba");
}

TEST(Snapshots, OneWithoutANumberIsOlderThanTheRunsThatHaveSeenIt) {
  BackupSnapshots all;
  std::string places;
  std::string made;
  // By 0.8.0 with a clock that is ahead, after an upgrade, after a rollback, and after an upgrade.
  for (const BackupSnapshot& one :
       {snapshot_at("a", 9000, 0), snapshot_at("b", 2, 1), snapshot_at("c", 3, 2),
        snapshot_at("d", 4, 0), snapshot_at("e", 8000, 0), snapshot_at("f", 1, 3),
        snapshot_at("g", 7, 4)}) {
    places = one.number == 0 ? places : places_of_unnumbered(all);
    all.push_back(one);
    sort_newest_first(&all, places);
    made.insert(0, one.id);
    EXPECT_EQ(std::ranges::fold_left(all | std::views::transform(&BackupSnapshot::id),
                                     std::string(), std::plus()),
              made);
  }
}

TEST(Snapshots, ANameChoosesABackupAndThoseBeforeIt) {
  const BackupSnapshots all = {snapshot_at("c", 1, 8), snapshot_at("b", 9, 7),
                               snapshot_at("0a1b2c3d4e", 0, 0)};
  EXPECT_EQ(ids_in_order(*snapshots_up_to(all, "7")), "b0a1b2c3d4e");
  EXPECT_EQ(ids_in_order(*snapshots_up_to(all, "0a1b2c3d")), "0a1b2c3d4e");
  EXPECT_FALSE(snapshots_up_to(all, "9"));
}

}  // namespace
}  // namespace synod::cli
