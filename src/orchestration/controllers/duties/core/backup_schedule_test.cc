#include "orchestration/controllers/duties/core/backup_schedule.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synod::duties {
namespace {

struct Backups : testing::Test {
  void pass(std::int64_t seconds, std::optional<BackupOutcome> outcome = {}) {
    view.now.millis += seconds * 1000;
    view.outcome = std::move(outcome);
    schedule = advance_schedule(schedule, view);
  }
  std::string runs_on() const { return schedule.is_running ? schedule.host : ""; }

  BackupSchedule schedule{.is_enabled = true, .every = Duration::seconds(3600)};
  BackupView view{{1'000'000'000}, {{"a", {true, false}}, {"b", {true, true}}, {"c", {}}}};
};

TEST_F(Backups, BeginWhereThePasswordIsAndThenTakeTurns) {
  for (const char* host : {"b", "a", "b"}) {
    pass(1);
    EXPECT_EQ(runs_on(), host);
    pass(99, BackupOutcome());
    pass(3500);
    EXPECT_EQ(runs_on(), "");
  }
}

TEST_F(Backups, ARetryLeavesSavedAppsAlone) {
  pass(0);
  const WallTime first = view.now;
  pass(5, {{"", {{"/good", ""}, {"/bad", "why"}}}});
  EXPECT_EQ(schedule.apps["/bad"].saved_at, WallTime());
  EXPECT_EQ(problem_of(schedule, schedule.apps["/bad"], view.now), "failed: why");
  pass(30);
  EXPECT_THAT(skipped_apps(schedule), testing::ElementsAre("/good"));
  pass(0, {{"", {{"/good", ""}, {"/bad", ""}}}});
  EXPECT_EQ(schedule.apps["/good"].saved_at, first);
  EXPECT_EQ(schedule.apps["/bad"].saved_at, view.now);
  pass(3600);
  EXPECT_THAT(skipped_apps(schedule), testing::IsEmpty());
}

TEST_F(Backups, ARunThatHangsIsLateAndOneThatLosesItsNodeMoves) {
  pass(0);
  pass(1, {{"", {{"/db", ""}}}});
  pass(3600);
  pass(3600);
  EXPECT_EQ(runs_on(), "a");
  EXPECT_EQ(problem_of(schedule, schedule.apps["/db"], view.now), "is late");
  view.waited = Duration::seconds(30);
  pass(1);
  pass(1);
  EXPECT_EQ(runs_on(), "b");
  EXPECT_NE(schedule.apps["/db"].saved_at, WallTime());
}

TEST_F(Backups, AClockThatWasAheadDoesNotStopThem) {
  pass(1'000'000);
  pass(1, BackupOutcome());
  pass(-1'000'000);
  EXPECT_EQ(runs_on(), "a");
}

TEST_F(Backups, ANewLeaderWaitsForReports) {
  view.nodes.clear();
  pass(1);
  EXPECT_EQ(schedule.runs, 0);
  view.waited = Duration::seconds(30);
  pass(30);
  EXPECT_THAT(schedule.cluster.problem, testing::HasSubstr("restic"));
}

}  // namespace
}  // namespace synod::duties
