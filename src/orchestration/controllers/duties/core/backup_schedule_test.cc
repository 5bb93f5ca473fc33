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

struct CheckedBackups : Backups {
  CheckedBackups() { view.nodes = {{"a", {true, false, true}}, {"b", {true, true, true}}}; }
  void finds(const char* host, const char* repository) {
    EXPECT_EQ(schedule.active_host(), host);
    EXPECT_LT(schedule.order_number(), 0);
    pass(1, BackupOutcome{.repository_id = repository});
  }
};

TEST_F(CheckedBackups, AllNodesMustFindTheSameRepository) {
  schedule.is_untried = true;
  pass(0);
  finds("b", "on the disk of b");
  finds("a", "on the disk of a");
  EXPECT_THAT(schedule.cluster.problem, testing::HasSubstr("another repository"));
  pass(30);
  finds("b", "shared");
  finds("a", "shared");
  EXPECT_FALSE(schedule.is_untried);
  EXPECT_EQ(runs_on(), "b");
}

TEST_F(CheckedBackups, ARejectedSettingSuspendsNoSavedAppAgain) {
  pass(0);
  pass(1, {{"", {{"/db", ""}}}});
  schedule = resumed_schedule(schedule, {.runs = 2, .run_at = view.now});
  pass(30);
  EXPECT_EQ(schedule.order_number(), 3);
  EXPECT_THAT(skipped_apps(schedule), testing::ElementsAre("/db"));
}

TEST_F(CheckedBackups, ASuccessOnOneNodeDoesNotHideTheFailureOfAnother) {
  pass(0);
  pass(1, BackupOutcome());
  pass(3600);
  pass(1, BackupOutcome{"no repository"});
  pass(30);
  pass(1, BackupOutcome());
  EXPECT_THAT(schedule.node_problems, testing::ElementsAre(testing::Key("a")));
  pass(3600);
  pass(1, BackupOutcome());
  EXPECT_THAT(schedule.node_problems, testing::IsEmpty());
}

}  // namespace
}  // namespace synod::duties
