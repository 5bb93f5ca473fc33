#include "orchestration/controllers/duties/core/backup_schedule.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "orchestration/controllers/duties/core/backup_jobs.h"
#include "platform/base/prng.h"

namespace synod::duties {
namespace {

struct Backups : testing::Test {
  void pass(std::int64_t seconds, std::optional<BackupOutcome> outcome = {}) {
    view.now.millis += seconds * 1000;
    view.outcome = std::move(outcome);
    schedule = advance_schedule(schedule, view);
  }
  // Ends the run with a job for each app, and the jobs with these problems. Returns those that ran.
  std::set<std::string> saves(const std::map<std::string, std::string>& problems) {
    BackupOutcome outcome{.planned = std::vector<BackupJob>()};
    for (const auto& [path, problem] : problems) {
      outcome.planned->push_back({.path = path});
    }
    pass(0, outcome);
    std::set<std::string> ran;
    for (std::size_t round = 0; round <= problems.size(); ++round) {
      for (const auto& [id, job] : schedule.jobs) {
        if (job.state == BackupJob::State::running && problems.contains(job.path)) {
          view.job_outcomes[id] = {problems.at(job.path)};
          ran.insert(job.path);
        } else if (job.state == BackupJob::State::running) {
          view.job_outcomes[id] = {};
        }
      }
      pass(0);
    }
    return ran;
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

TEST_F(Backups, BeginOnAnyNodeOnceThePasswordIsGone) {
  view.nodes.erase("b");
  pass(1);
  EXPECT_EQ(runs_on(), "a");
}

TEST_F(Backups, ARetryLeavesSavedAppsAlone) {
  pass(0);
  const WallTime first = view.now;
  saves({{"/good", ""}, {"/bad", "why"}});
  EXPECT_EQ(schedule.apps["/bad"].saved_at, WallTime());
  EXPECT_EQ(problem_of(schedule, schedule.apps["/bad"], view.now), "failed: why");
  pass(30);
  EXPECT_THAT(saves({{"/good", ""}, {"/bad", ""}}), testing::ElementsAre("/bad"));
  EXPECT_EQ(schedule.apps["/good"].saved_at, first);
  EXPECT_EQ(schedule.apps["/bad"].saved_at, view.now);
  pass(3600);
  EXPECT_THAT(saves({{"/good", ""}, {"/bad", ""}}), testing::ElementsAre("/bad", "/good"));
}

TEST_F(Backups, ARunThatHangsIsLateAndOneThatLosesItsNodeMoves) {
  pass(0);
  saves({{"/db", ""}});
  pass(1);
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
  CheckedBackups() { view.nodes = {{"a", {true, false}}, {"b", {true, true}}}; }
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
  saves({{"/db", ""}});
  schedule = resumed_schedule(schedule, {.runs = 2, .run_at = view.now});
  pass(30);
  EXPECT_EQ(schedule.order_number(), 3);
  EXPECT_THAT(saves({{"/db", ""}}), testing::IsEmpty());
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

struct BackupJobs : Backups {
  using Kind = BackupJob::Kind;
  BackupJobs() { view.nodes = {{"a", {true, true, "1", "ha"}}, {"b", {true, true, "1", "hb"}}}; }

  void saves_the_cluster() {
    ASSERT_NE(runs_on(), "");
    pass(1, BackupOutcome{.planned = planned});
  }
  std::map<std::string, std::int64_t> running() const {
    std::map<std::string, std::int64_t> ids;
    for (const auto& [id, job] : schedule.jobs) {
      if (job.state == BackupJob::State::running) {
        EXPECT_TRUE(ids.emplace(job.path, id).second) << job.path << " runs twice";
      }
    }
    return ids;
  }
  void ends(const std::string& path, const BackupOutcome& outcome = {}) {
    ASSERT_TRUE(running().contains(path)) << path;
    view.job_outcomes = {{running()[path], outcome}};
    pass(1);
  }

  std::vector<BackupJob> planned = {{.path = "/a/hangs", .limit = Duration::seconds(5000)},
                                    {.path = "/b/one", .suspends = true},
                                    {.path = "/b/two", .suspends = true}};
};

TEST_F(BackupJobs, OneThatHangsHoldsUpNeitherOthersNorTheNextCycle) {
  for (const int wait : {0, 3600}) {
    pass(wait);
    saves_the_cluster();
    ends("/b/one");
    ends("/b/two");
    EXPECT_GE(schedule.apps["/b/two"].saved_at, schedule.cycle_at);
    EXPECT_EQ(finished_runs(schedule), 0);
  }
  pass(1400);
  EXPECT_EQ(schedule.apps["/a/hangs"].problem, "it has not finished within 5000 s");
}

TEST_F(BackupJobs, ARestoredClusterCountsOnFromTheLastBackupInItsRepository) {
  pass(0);
  pass(1, BackupOutcome{.planned = planned, .number = 41});
  EXPECT_EQ(find_job(schedule, Kind::backup, "/b/one")->run, 41);
  pass(3600);
  EXPECT_EQ(schedule.order_number(), 42);
}

TEST_F(BackupJobs, AGroupMakesWayForARestoreInAnyOfItsNamespaces) {
  planned = {{.path = "/a/tool"}};
  planned[0].others = {"/b/db"};
  pass(0);
  saves_the_cluster();
  ASSERT_TRUE(running().contains("/a/tool"));
  add_job(schedule, {.kind = Kind::restore, .path = "/b", .request = "{}"}, view.now);
  pass(1);
  EXPECT_EQ(schedule.apps["/b/db"].problem, "it has made way for a restore");
}

struct RunningPrune : BackupJobs {
  RunningPrune() {
    planned = {};
    pass(0);
    saves_the_cluster();
    EXPECT_TRUE(is_running(Kind::prune));
  }
  bool is_running(Kind kind) const {
    const BackupJob* job = find_job(schedule, kind);
    return job != nullptr && job->state == BackupJob::State::running;
  }
};

TEST_F(RunningPrune, MakesWayForARestoreAndIsRepeatedAfterwards) {
  const BackupJob prune = *find_job(schedule, Kind::prune);
  view.nodes[prune.host].jobs = {running()["/"]};
  add_job(schedule, {.kind = Kind::restore, .path = "/b", .request = "{}"}, view.now);
  pass(1);
  EXPECT_THAT(running(), testing::IsEmpty()) << "its node has not ended the pruning yet";
  view.nodes[prune.host].jobs = {};
  pass(1);
  EXPECT_TRUE(is_running(Kind::restore) && !is_running(Kind::prune));
  ends("/b");
  EXPECT_TRUE(is_running(Kind::prune));
  EXPECT_EQ(schedule.retention_problem, "");
}

TEST_F(RunningPrune, HoldsUpNoListing) {
  const std::int64_t prune = running()["/"];
  add_job(schedule, {.kind = Kind::list, .path = "/b", .request = "{}"}, view.now);
  pass(1);
  EXPECT_TRUE(is_running(Kind::list));
  EXPECT_EQ(running()["/"], prune);
}

TEST_F(BackupJobs, LongQueuesOfOtherNamespacesDoNotHoldUpAShortOne) {
  planned.clear();
  for (const char* name : {"/a/", "/b/", "/c/", "/d/"}) {
    for (int i = 0; i < 100; ++i) {
      planned.push_back({.path = name + std::to_string(i)});
    }
  }
  planned.push_back({.path = "/pay/db"});
  pass(0);
  saves_the_cluster();
  ends("/pay/db");
  using testing::Key;
  EXPECT_THAT(running(), testing::ElementsAre(Key("/a/0"), Key("/b/0"), Key("/c/0"), Key("/d/0")));
}

TEST_F(BackupJobs, TheLockOfALostNodeIsRemovedOnceItsLeaseHasEnded) {
  planned.clear();
  pass(0);
  saves_the_cluster();
  schedule.is_requested = true;
  view.nodes.erase("a");
  view.silences["a"] = Duration::seconds(29);
  pass(29);
  EXPECT_EQ(runs_on(), "");
  view.silences["a"] = Duration::seconds(30);
  pass(1);
  EXPECT_EQ(runs_on(), "b");
  EXPECT_THAT(abandoned_locks(schedule, view.now), testing::ElementsAre("ha"));
}

TEST_F(BackupJobs, OnlyAVerificationClearsTheDamageThatOneHasFound) {
  planned = {{.path = "/db"}};
  schedule.verify_every = Duration::seconds(86'400);
  pass(0);
  saves_the_cluster();
  ends("/db");
  ends("/");
  ends("/", {"", {{"/db", "a pack is missing"}}});
  pass(3600);
  saves_the_cluster();
  ends("/db");
  EXPECT_EQ(problem_of(schedule, schedule.apps["/db"], view.now),
            "cannot be read back: a pack is missing");
}

TEST_F(BackupJobs, ACronTimeTakesThePlaceOfTheInterval) {
  view.cron_at = {view.now.millis + 10'000};
  pass(9);
  EXPECT_EQ(runs_on(), "");
  pass(1);
  EXPECT_EQ(runs_on(), "a");
}

TEST_F(BackupJobs, UnderFaultsNoneOverlapWronglyAndAfterwardsAllIsSaved) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    Prng random(seed);
    for (int step = 0; step < 400; ++step) {
      const auto is_faulty = [&] { return step < 200 && random.below(8) == 0; };
      view.job_outcomes.clear();
      for (const auto& [path, id] : running()) {
        if (random.below(2) == 0) {
          view.job_outcomes[id] = {.problem = is_faulty() ? "failed" : "",
                                   .has_result = !is_faulty()};
        }
      }
      view.nodes["a"].process = is_faulty() ? std::to_string(step) : view.nodes["a"].process;
      view.silences["b"] = is_faulty() ? view.lease : Duration();
      schedule.is_requested |= is_faulty();
      if (is_faulty()) {
        add_job(schedule, {.kind = Kind::restore, .path = "/b", .request = "{}"}, view.now);
      }
      pass(30, is_faulty() ? BackupOutcome{"failed"} : BackupOutcome{.planned = planned});
      const auto now = running();
      ASSERT_LE(now.count("/b") + now.count("/b/one") + now.count("/b/two"), 1U);
      ASSERT_TRUE(!now.contains("/") || (now.size() == 1 && !schedule.is_running));
    }
    for (const BackupJob& job : planned) {
      EXPECT_EQ(problem_of(schedule, schedule.apps.at(job.path), view.now), "");
    }
  }
}

}  // namespace
}  // namespace synod::duties
