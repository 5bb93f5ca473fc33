#include "orchestration/services/explain/views_why.h"

#include <gtest/gtest.h>

#include "orchestration/services/explain/change_words.h"
#include "orchestration/services/marathon/console/app_details.h"
#include "orchestration/services/marathon/console/views_console.h"
#include "orchestration/services/spec/app_json.h"

namespace synod::services {
namespace {

using core::Phase;
using Entry = core::Core::Entry;

// An app with two places, and what is known around it.
class WhyTest : public testing::Test {
 protected:
  WhyTest() {
    entry_.app.name = "web";
    entry_.app.version = 2;
    entry_.app.instances = 2;
    entry_.places = {1, 2};
    for (const std::uint32_t index : {1U, 2U}) {
      run(index);
    }
    around_.wall_ahead_ms = 1'000'000;
  }

  core::Instance& run(std::uint32_t index) {
    core::Instance& instance = entry_.instances[index];
    instance.index = index;
    instance.phase = Phase::running;
    instance.version = entry_.app.version;
    instance.task_id = "t" + std::to_string(index);
    instance.agent_id = "S" + std::to_string(index);
    instance.agent_name = "a" + std::to_string(index);
    return instance;
  }
  core::Instance& wait(std::uint32_t index) {
    core::Instance& instance = run(index);
    instance.phase = Phase::waiting;
    instance.task_id.clear();
    return instance;
  }
  void offered(const std::string& agent, const placement::Rejection& why) {
    core::Offer offer;
    offer.agent_name = agent;
    offer.traits["hostname"] = agent;
    core::Tried::Agents agents = entry_.tried.last();
    agents[agent] = {std::make_shared<core::Offer>(offer), why, 0};
    entry_.tried.agents = std::make_shared<core::Tried::Agents>(std::move(agents));
  }

  // The app goes after `portions`.
  json::Value details(int portions = 1) const {
    AppDetails details(app_row(entry_, around_), {.output = true, .runs = true});
    Bytes text;
    while (details.append(portions-- > 0 ? &entry_ : nullptr, around_, {}, text)) {
    }
    return json::parse(text).value();
  }

  // "kind: text | next"; "" if all is well.
  std::string why() const {
    const auto why = why_of(entry_, around_);
    return why ? why->kind + ": " + why->text + " | " + why->next : "";
  }

  Entry entry_;
  Surroundings around_;
};

TEST_F(WhyTest, what_is_as_wanted_needs_no_reason) { EXPECT_EQ(why(), ""); }

TEST_F(WhyTest, what_waits_says_what_the_master_says_of_room) {
  wait(1);
  EXPECT_EQ(why(), "no_offer: it is waiting for a resource offer | ");
  around_.rooms[need_of(entry_.app)] = {false, "no agent has 9 cpus", "it would fit with 1 cpus"};
  EXPECT_EQ(why(), "no_room: no agent has 9 cpus | it would fit with 1 cpus");
  around_.subscribed = false;
  EXPECT_EQ(why(),
            "no_scheduler: the app scheduler is not connected to a master | continues once a "
            "master is elected");
}

TEST_F(WhyTest, an_init_step_says_how_long_it_has_run) {
  core::Instance& instance = run(1);
  instance.phase = Phase::launching;
  instance.probe = "running its init step format";
  instance.passes_since = instance.since + Duration::seconds(4);
  around_.now = instance.since + Duration::seconds(11);
  EXPECT_EQ(why(), "starting: web.1: it is running its init step format on a1, for 7 s | ");
}

TEST_F(WhyTest, whoever_is_excluded_is_named_and_for_what) {
  entry_.app.constraints = {{"hostname", core::Constraint::Operator::unique, ""}};
  entry_.instances.at(2).traits["hostname"] = "a2";
  wait(1);
  around_.rooms[need_of(entry_.app)] = {true, "1 of 2 agents have it free", ""};
  offered("a2", placement::ConstraintUnmet{entry_.app.constraints[0]});
  offered("a3", placement::Insufficient{"cpus", 100, 50});
  EXPECT_EQ(why(),
            "excluded: a3 does not have 0.1 cpus free (it has 0.05); its constraints (hostname "
            "UNIQUE) exclude a2 | starts once a suitable agent "
            "is available, or the app's requirements change");
}

TEST_F(WhyTest, a_host_port_that_no_agent_has_is_named) {
  entry_.app.bridged = true;
  entry_.app.ports.emplace_back().outside = 80;
  wait(1);
  around_.rooms[need_of(entry_.app)] = {true, "1 of 1 agents have it free", ""};
  offered("a1", placement::PortUnavailable{80});
  EXPECT_TRUE(why().starts_with("excluded: no agent has port 80 free")) << why();
}

TEST_F(WhyTest, a_failure_tells_how_often_what_it_said_and_when_it_is_tried_again) {
  core::Instance& instance = wait(2);
  instance.phase = Phase::restarting;
  instance.last = "exit status 3";
  instance.failures = 4;
  instance.until = Instant::from_millis(17'000);
  PastRun run;
  run.failed = true;
  run.last_lines = "opens the database\nno such table";
  around_.runs.add({"web", 2}, 3, run);
  EXPECT_EQ(why(), "fails: web.2: exit status 3, 4 times in a row | is restarted");
  const json::Value told = with_output(app_row(entry_, around_))["why"];
  EXPECT_EQ(told["text"].as_string(),
            "web.2: exit status 3, 4 times in a row; it printed last: no such table");
  EXPECT_EQ(told["summary"].as_string(), "web.2: exit status 3, 4 times in a row");
  EXPECT_EQ(told.find("last_line"), nullptr) << "an older master would show it to everybody";
  EXPECT_EQ(why_of(entry_, around_)->next_at_ms, 1'017'000);
  instance.phase = Phase::failed;
  EXPECT_EQ(why().substr(0, 15), "gave_up: web.2:");
}

TEST_F(WhyTest, what_runs_again_after_failures_is_not_well_at_once) {
  core::Instance& instance = entry_.instances.at(2);
  instance.last = "exit status 1";
  instance.failures = 13;
  instance.since = Instant::from_millis(4'000);
  EXPECT_EQ(
      why(),
      "recovers: web.2: exit status 1, 13 times in a row; it is running again | counts as healthy");
  EXPECT_EQ(why_of(entry_, around_)->next_at_ms, 1'064'000);
  EXPECT_TRUE(why_of(entry_, around_)->is_bad);
  instance.failures = 0;
  EXPECT_EQ(why(), "");
}

TEST(PastRuns, the_last_are_kept_and_numbered_on) {
  PastRuns runs;
  PastRun run;
  run.failed = true;
  runs.add({"web", 1}, 5, run);  // five are known from before
  run.failed = false;
  for (std::size_t i = 0; i < PastRuns::of_place_max; ++i) {
    runs.add({"web", 1}, 5, run);
  }
  EXPECT_EQ(runs.of({"web", 1}).size(), PastRuns::of_place_max);
  EXPECT_EQ(runs.of({"web", 1}).back().number, 6 + PastRuns::of_place_max);
  EXPECT_EQ(runs.last_failure({"web", 1}), nullptr);
  runs.add({"web", 2}, 0, run);
  runs.add({"web-2", 1}, 0, run);
  runs.forget("web");
  EXPECT_TRUE(runs.of({"web", 2}).empty());
  EXPECT_EQ(runs.of({"web-2", 1}).size(), 1U);
}

TEST_F(WhyTest, health_is_told_in_the_words_of_the_check_that_failed) {
  entry_.app.health_checks = "[{}]";
  entry_.instances.at(1).healthy = true;
  entry_.instances.at(2).healthy = false;
  around_.heard[{"web", 2}] = {"t2", "HTTP status 503", 5};
  EXPECT_EQ(why(), "unhealthy: web.2: HTTP status 503 | ");
  around_.heard[{"web", 2}].task_id = "former";
  EXPECT_EQ(why(), "unhealthy: web.2: its health check is failing | ");
  around_.heard[{"web", 2 + core::next_place}] = {"t2", "no answer",
                                                  6};  // before it took the place
  EXPECT_EQ(why(), "unhealthy: web.2: no answer | ");
}

TEST_F(WhyTest, while_a_change_is_rolled_out_its_failures_come_first) {
  entry_.former = entry_.app;
  entry_.app.version = 3;
  run(1 + core::next_place);
  EXPECT_EQ(why(), "changing: a rolling update is in progress: 1 of 2 instances updated | ");
  core::Instance& next = entry_.instances.at(1 + core::next_place);
  next.phase = Phase::failed;
  next.task_id.clear();
  next.last = "exit status 1";
  EXPECT_EQ(
      why(),
      "gave_up: the new version is failing, the old version keeps serving: web.1: exit status 1 | "
      "is not restarted until you retry or change the app");
  wait(1 + core::next_place);
  around_.rooms[need_of(entry_.app)] = {false, "no agent has 9 cpus", ""};
  EXPECT_EQ(
      why(),
      "no_room: the new version is waiting, the old version keeps serving: no agent has 9 cpus | ");
  around_.rooms.clear();
  entry_.after = {"db"};
  EXPECT_EQ(why(), "waits_for: it is waiting for db | is updated once they are ready");
}

TEST_F(WhyTest, a_rollout_is_told_place_by_place) {
  EXPECT_TRUE(details()["rollout"].is_null());
  entry_.former = entry_.app;
  entry_.app.version = 3;
  run(1 + core::next_place);
  const json::Value early = details()["rollout"];  // it runs, for how long nobody knows
  EXPECT_EQ(early["done"].as_int(), 0);
  EXPECT_EQ(early["serving"].as_int(), 2);
  EXPECT_EQ(early["pairs"].items()[0]["new"]["state"].as_string(), "starting");
  entry_.instances.at(1 + core::next_place).proven = true;
  const json::Value rollout = details()["rollout"];
  EXPECT_EQ(rollout["done"].as_int(), 1);
  EXPECT_EQ(rollout["of"].as_int(), 2);
  EXPECT_EQ(rollout["serving"].as_int(), 3);
  const auto& pairs = rollout["pairs"].items();
  ASSERT_EQ(pairs.size(), 2U);
  EXPECT_EQ(pairs[0]["old"]["task_id"].as_string(), "t1");
  EXPECT_EQ(pairs[0]["new"]["state"].as_string(), "healthy");
  EXPECT_TRUE(pairs[1]["new"].is_null());
  const json::Value row = app_row(entry_, around_);
  EXPECT_EQ(row["states"]["old"].as_int(), 2);
  EXPECT_EQ(row["states"]["healthy"].as_int(), 3);
}

TEST_F(WhyTest, a_large_app_is_described_in_portions_also_if_it_goes_meanwhile) {
  constexpr std::uint32_t count = 2 * AppDetails::portion_rows + 1;
  entry_.former = entry_.app;
  for (std::uint32_t index = 1; index <= count; ++index) {
    entry_.places.insert(index);
    run(index);
  }
  EXPECT_EQ(details(1)["tasks"].items().size(), AppDetails::portion_rows);
  EXPECT_EQ(details(3)["rollout"]["pairs"].items().size(), AppDetails::portion_rows);
  const json::Value whole = details(5);
  EXPECT_EQ(whole["tasks"].items().size(), count);
  EXPECT_EQ(whole["rollout"]["pairs"].items().size(), count);
}

TEST_F(WhyTest, an_app_is_in_trouble_since_its_first_failure_in_a_row) {
  core::Instance& instance = run(1);
  instance.failures = 2;
  PastRun run;
  for (const std::int64_t ended_ms : {1000, 2000, 3000}) {
    run.ended_ms = ended_ms;
    run.failed = ended_ms > 1000;
    around_.runs.add({"web", 1}, 0, run);
  }
  EXPECT_EQ(app_row(entry_, around_)["since_at_ms"].as_int(), 2000);
  instance.failures = 0;
  EXPECT_EQ(app_row(entry_, around_)["since_at_ms"].as_int(), 1'000'000);
}

TEST(VersionsTest, differences_name_the_member_that_changed) {
  core::App before = new_app();
  before.name = "web";
  before.env = {{"BATCH", "200"}, {"OLD", "1"}};
  core::App after = before;
  after.env = {{"BATCH", "500"}};
  after.instances = 4;
  EXPECT_EQ(
      json::to_string(changes_between(before, after)),
      R"([{"field":"env.BATCH","from":"200","to":"500"},{"field":"env.OLD","from":"1","to":""},)"
      R"({"field":"instances","from":"1","to":"4"}])");
}

TEST_F(WhyTest, machines_on_which_it_failed_are_named_as_long_as_there_are_others) {
  core::Machines machines;
  for (const std::string name : {"a1", "a2"}) {
    core::Offer offer;
    offer.agent_id = "S" + name.substr(1);
    offer.agent_name = name;
    machines.offered(offer);
  }
  around_.machines = &machines;
  core::Instance& instance = wait(1);
  instance.last = "no space left on device";
  EXPECT_EQ(why(), "no_offer: it is waiting for a resource offer | ");
  machines.failed("S1", "web", false, around_.now);
  EXPECT_EQ(why(),
            "fails: web.1: no space left on device | starts on another machine, or on a1 again if "
            "no other has capacity");
  instance.phase = Phase::restarting;
  EXPECT_EQ(why(),
            "fails: web.1: no space left on device | is restarted (on a1 only if no other machine "
            "has capacity)");
  machines.failed("S2", "web", false, around_.now);
  EXPECT_EQ(why(), "fails: web.1: no space left on device | is restarted");
}

TEST_F(WhyTest, a_start_that_takes_long_says_until_when_it_is_waited_for) {
  core::Instance& instance = run(1);
  instance.phase = Phase::launching;
  EXPECT_EQ(why(), "starting: web.1: it is starting on a1 | ");
  around_.now = Instant::from_millis(20'000);
  EXPECT_EQ(why(),
            "starting: web.1: it is starting on a1 | is killed and retried unless it starts");
  EXPECT_EQ(why_of(entry_, around_)->next_at_ms, 1'090'000);
}

TEST_F(WhyTest, an_instance_waits_where_its_volumes_are) {
  entry_.app.keeps = core::Keeps::volumes;
  core::Instance& instance = wait(1);
  instance.home = "S1";
  instance.home_name = "a1";
  instance.since = around_.now;
  EXPECT_EQ(why(), "no_offer: its volumes are on a1; waiting for the next resource offer | ");
  around_.now = around_.now + Duration::seconds(60);
  EXPECT_EQ(
      why(),
      "no_room: its volumes are on a1, which is not accepting tasks | starts there once it "
      "does. If the node is lost for good, power it off, so that the old task cannot run. Then "
      "start elsewhere from a scheduled backup: synod backups restore web --lost --yes. Or from a "
      "file: synod volume restore web.1 FILE --yes. Or discard the data: "
      "synod volume rm web.1 --yes");
  offered("S1", placement::Insufficient{"cpus", 100, 50});
  EXPECT_EQ(why(),
            "no_room: its volumes are on a1, and a1 does not have 0.1 cpus free (it has 0.05) | "
            "starts there once "
            "there is capacity");
}

TEST(ChangeWordsTest, they_name_what_changed_and_never_its_value) {
  core::App before;
  before.name = "web";
  core::App after = before;
  after.instances = 7;
  EXPECT_EQ(changed_parts(before, after), "");
  after.env["PASSWORD"] = "secret";
  EXPECT_EQ(changed_parts(before, after), "env.PASSWORD");
  after.command = "exec serve";
  after.cpus_milli = 2000;
  after.mem_milli = 1;
  EXPECT_EQ(changed_parts(before, after), "its command, env.PASSWORD, cpus and 1 more");
  after = before;
  after.bridged = true;
  EXPECT_EQ(changed_parts(before, after), "its definition");
}

}  // namespace
}  // namespace synod::services
