// What the judge of apps finds, and what it must let pass.
#include "sim/resources/app_judge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

namespace synod::sim::resources {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Instant at(std::int64_t ms) { return Instant::from_millis(ms); }

Wish wish(const std::string& app, std::uint32_t instances, int command, std::int64_t asked,
          std::int64_t taken) {
  Wish result;
  result.app = app;
  result.instances = instances;
  result.command = command;
  result.once = app.starts_with("job");
  result.asked = at(asked);
  result.taken = at(taken);
  return result;
}

// Runs from `began` until `ended`, killed then; nullopt: it still runs.
RunRecord run(const std::string& app, std::uint32_t index, int command, std::int64_t began,
              std::optional<std::int64_t> ended = std::nullopt) {
  RunRecord record;
  record.task = app + "." + std::to_string(index) + ".t-" + std::to_string(began);
  record.app = app;
  record.index = index;
  record.command = command;
  record.machine = "a1";
  record.began = at(began);
  if (ended) {
    record.ended = at(*ended);
    record.status.signal = 15;
  }
  return record;
}

RunRecord finished(RunRecord record) {
  record.status = {0, std::nullopt};
  return record;
}

TEST(AppJudge, each_app_has_exactly_its_instances) {
  const std::vector<Wish> wishes = {wish("app-1", 3, 1, 0, 10), wish("app-1", 2, 1, 1000, 1010)};
  const RunRecord first = run("app-1", 1, 1, 20);
  const RunRecord second = run("app-1", 2, 1, 20);
  EXPECT_THAT(compare_wanted({first, second, run("app-1", 3, 1, 20, 1020)}, wishes), IsEmpty());
  EXPECT_THAT(compare_wanted({first}, wishes), ElementsAre(HasSubstr("1 of 2 instances")));
  EXPECT_THAT(compare_wanted({first, second, run("app-1", 3, 1, 20)}, wishes),
              ElementsAre(HasSubstr("3 of 2 instances")));
  EXPECT_THAT(compare_wanted({second, run("app-1", 3, 1, 20)}, wishes), IsEmpty());
  EXPECT_THAT(compare_wanted({first, second, run("app-1", 2, 1, 500)}, wishes),
              ElementsAre(HasSubstr("beside another one")));
  EXPECT_THAT(compare_wanted({first, second, run("app-1", 2, 0, 10)}, wishes),
              ElementsAre(HasSubstr("not wanted: app-1.2")));
}

TEST(AppJudge, nothing_of_a_removed_app_runs) {
  const std::vector<Wish> wishes = {wish("app-1", 1, 1, 0, 10), wish("app-1", 0, 1, 1000, 1010)};
  EXPECT_THAT(compare_wanted({run("app-1", 1, 1, 20, 1020)}, wishes), IsEmpty());
  EXPECT_THAT(compare_wanted({run("app-1", 1, 1, 20)}, wishes),
              ElementsAre(HasSubstr("not wanted")));
}

TEST(AppJudge, a_job_runs_to_its_end_once) {
  const std::vector<Wish> wishes = {wish("job-1", 1, 1, 0, 10)};
  const RunRecord killed = run("job-1", 1, 1, 20, 100);
  const RunRecord whole = finished(run("job-1", 1, 1, 200, 300));
  EXPECT_THAT(compare_wanted({killed}, wishes), ElementsAre(HasSubstr("0 of 1 instances")));
  EXPECT_THAT(compare_wanted({killed, whole}, wishes), IsEmpty());
  EXPECT_THAT(judge_ends({whole}, wishes), IsEmpty());
  EXPECT_THAT(judge_ends({whole, finished(run("job-1", 1, 1, 400, 500))}, wishes),
              ElementsAre(HasSubstr("ran again")));
}

TEST(AppJudge, what_was_wanted_all_the_time_is_not_ended) {
  const std::vector<Wish> wishes = {wish("app-1", 2, 1, 0, 10), wish("app-1", 1, 1, 10'000, 10'010),
                                    wish("app-1", 2, 3, 20'000, 20'010)};
  EXPECT_THAT(judge_ends({run("app-1", 1, 1, 20, 9'000)}, wishes),
              ElementsAre(HasSubstr("wanted all the time")));
  // The second place was given up, the first one got another command.
  EXPECT_THAT(judge_ends({run("app-1", 2, 1, 20, 10'050), run("app-1", 1, 1, 20, 25'000)}, wishes),
              IsEmpty());
  EXPECT_THAT(judge_ends({run("app-1", 1, 1, 20, 10'050)}, wishes), IsEmpty());
  EXPECT_THAT(judge_ends({run("app-1", 1, 1, 16'000, 17'000)}, wishes),
              ElementsAre(HasSubstr("wanted all the time")));
  EXPECT_THAT(judge_ends({run("app-1", 2, 3, 30'000, 40'000)}, wishes),
              ElementsAre(HasSubstr("wanted all the time")));
}

TEST(AppJudge, a_job_that_went_with_the_power_is_not_repeated) {
  const std::vector<Wish> wishes = {wish("job-1", 1, 1, 0, 10)};
  RunRecord dark = run("job-1", 1, 1, 20, 500);
  EXPECT_THAT(compare_wanted({dark}, wishes), ElementsAre(HasSubstr("0 of 1 instances")));
  dark.power_lost = true;
  EXPECT_THAT(compare_wanted({dark}, wishes), IsEmpty());
}

TEST(AppJudge, the_power_may_end_anything) {
  RunRecord dark = run("app-1", 1, 1, 20, 9'000);
  dark.power_lost = true;
  EXPECT_THAT(judge_ends({dark}, {wish("app-1", 1, 1, 0, 10)}), IsEmpty());
}

TEST(AppJudge, lists_are_compared_with_what_runs) {
  const auto state = json::parse(
      R"({"frameworks":[{"tasks":[{"id":"app-1.1.t-20","state":"TASK_RUNNING"},
                                  {"id":"app-1.2.t-20","state":"TASK_FINISHED"}]}]})");
  ASSERT_TRUE(state);
  EXPECT_THAT(compare_listed({run("app-1", 1, 1, 20)}, *state), IsEmpty());
  EXPECT_THAT(compare_listed({}, *state), ElementsAre(HasSubstr("is not there: app-1.1.t-20")));
  EXPECT_THAT(compare_listed({run("app-1", 1, 1, 20), run("app-1", 2, 1, 20)}, *state),
              ElementsAre(HasSubstr("not listed and runs: app-1.2.t-20")));
  const auto apps =
      json::parse(R"({"apps":[{"id":"/app-1","tasksRunning":0,"tasks":[{"id":"app-1.1.t-20"}]}]})");
  ASSERT_TRUE(apps);
  EXPECT_THAT(compare_apps({run("app-1", 1, 1, 20)}, {wish("app-1", 1, 1, 0, 10)}, *apps),
              ElementsAre(HasSubstr("0 of 1 instances of app-1 run")));
}

}  // namespace
}  // namespace synod::sim::resources
