// The status of apps over time, with tasks that behave as their command says.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/health.h"
#include "platform/base/prng.h"

namespace synod::services::core {
namespace {

class KeptVersions : public Past {
 public:
  std::vector<std::string> apps_in(const std::string& /*group*/) const override { return {}; }
  std::vector<std::int64_t> times(const std::string& /*app*/) const override { return {1}; }
  Versions versions(const std::string& app) const override {
    return kept.contains(app) ? kept.at(app) : Versions();
  }
  std::map<std::string, Versions> kept;
};

// A scheduler with a store, a master and one agent. Commands: "ok..." passes its check, "503" never
// does, "crash N" passes and exits after N seconds, "pull" never leaves staging.
class StatusRig {
 public:
  StatusRig() { fail_over(); }

  static App app(const std::string& command, std::uint32_t instances = 1) {
    App app;
    app.name = "web";
    app.command = command;
    app.instances = instances;
    app.health_checks = "check";
    app.backoff_max = Duration::seconds(2);
    return app;
  }

  std::string deploy(std::vector<App> apps) {
    Deploy change;
    change.apps = std::move(apps);
    return submit(std::move(change));
  }
  std::string deploy(const App& one) { return deploy(std::vector<App>{one}); }
  std::string submit(Deploy change) {
    change.now = now;
    change.at_ms = std::max(wall(), core.next_version_ms());
    change.id = "d" + std::to_string(change.at_ms);
    change.force = true;
    step(change);
    return change.id;
  }

  // `report`: else the new leader has not heard from a master yet.
  void fail_over(bool report = true) {
    Lead lead{now, "t" + std::to_string(++leaders_), {}};
    for (const auto& [name, record] : records_) {
      lead.records.push_back(record);
    }
    for (const auto& [id, plan] : plans_) {
      lead.plans.push_back(plan);
    }
    lead.at_ms = wall();
    lead.checks_replacements = checks_replacements;
    step(lead);
    if (report) {
      step(Subscribed{now});
    }
  }

  void pass(Duration span) {
    for (const Instant until = now + span; now < until;) {
      now = now + Duration::millis(250);
      if (has_capacity) {
        step(Offers{now,
                    {{"o" + std::to_string(++offers_),
                      "A1",
                      "a1",
                      {{"cpus", 64'000}, {"mem", 64'000'000}},
                      {}}},
                    wall()});
      }
      for (const auto& [id, task] : std::map(tasks_)) {
        if (task.command.starts_with("crash ") && crashes_left > 0 &&
            now - task.started >= Duration::seconds(std::stoi(task.command.substr(6)))) {
          --crashes_left;
          end(id, TaskState::failed);
        }
      }
      step(Tick{now});
    }
  }
  void pass(int seconds) { pass(Duration::seconds(seconds)); }

  void step(const Event& event) {
    queue_.push_back(event);
    if (queue_.size() > 1) {
      return;
    }
    for (; !queue_.empty(); queue_.pop_front()) {
      Effects effects;
      core.step(queue_.front(), effects);
      EXPECT_EQ(core.check(), "");
      for (const Effect& effect : effects) {
        std::visit([this](const auto& one) { perform(one); }, effect);
      }
    }
  }

  const Core::Entry& entry(const std::string& name = "web") const { return core.apps().at(name); }
  Health health(const std::string& name = "web") const {
    return health_of(entry(name), census_of(entry(name)));
  }
  std::string state(const std::string& name = "web") const {
    return to_string(health(name).state) + (" " + health(name).cause.reason);
  }
  AppDeployment deployment(const std::string& id, const std::string& name = "web") const {
    for (const AppDeployment& one : entry(name).status.deployments) {
      if (one.id == id) {
        return one;
      }
    }
    return {};
  }
  std::string outcome(const std::string& id, const std::string& name = "web") const {
    const AppDeployment one = deployment(id, name);
    return to_string(one.state) + (one.cause.reason.empty() ? "" : " " + one.cause.reason);
  }
  // "stable failed ?", the oldest first.
  std::string marks() const {
    std::string text;
    for (const Then& then : past_.versions("web")) {
      const VersionMark* mark = mark_of(entry().status, then.app.value_or(App()).configured_ms);
      text += text.empty() ? "" : " ";
      text += mark == nullptr ? "?" : mark->is_stable ? "stable" : "failed";
    }
    return text;
  }
  long running(const std::string& command) const {
    return std::count_if(tasks_.begin(), tasks_.end(),
                         [&](const auto& one) { return one.second.command == command; });
  }
  std::int64_t wall() const { return 1'000'000 + now.millis(); }

 private:
  struct Task {
    std::string command;
    Instant started;
  };

  void end(const std::string& id, TaskState state) {
    tasks_.erase(id);
    Update update{now, id, "A1", state, "u", "exit status 3", "", wall()};
    update.last_lines = "first\nlast";
    step(update);
  }
  void report(const std::string& id, const std::string& uuid) {
    const std::string& command = tasks_.at(id).command;
    Update update{now, id, "A1", TaskState::running, uuid, "", "", wall()};
    if (command == "pull") {
      update.state = TaskState::staging;
    } else if (command == "init") {
      update.state = TaskState::starting;
      update.message = uuid.empty() ? "Reconciliation" : "running its init step format";
    } else if (command == "503") {
      update.probe = "GET /health returned 503";
    } else {
      update.healthy = true;
    }
    step(update);
  }

  void perform(const Accept& accept) {
    for (const AppLaunch& launch : accept.apps) {
      for (const TaskLaunch& task : launch.tasks) {
        tasks_[task.task_id] = {launch.app.command, now};
        report(task.task_id, "u");
      }
    }
  }
  void perform(const Kill& kill) { end(kill.task_id, TaskState::killed); }
  void perform(const Reconcile& reconcile) {
    for (const auto& [id, agent] : reconcile.tasks) {
      tasks_.contains(id) ? report(id, "") : end(id, TaskState::lost);
    }
  }
  void perform(const Store& store) {
    records_[store.record.app.name] = store.record;
    step(Stored{now, store.serial});
  }
  void perform(const Erase& erase) { records_.erase(erase.name); }
  void perform(const StorePlan& store) { plans_[store.plan.id] = store.plan; }
  void perform(const ErasePlan& erase) { plans_.erase(erase.id); }
  void perform(const StorePast& store) { past_.kept[store.app].push_back(store.now); }
  void perform(const Continue& /*more*/) { step(GoOn{now}); }
  template <typename Other>
  void perform(const Other& /*effect*/) {}

  KeptVersions past_;
  std::deque<Event> queue_;
  std::map<std::string, Record> records_;
  std::map<std::string, Plan> plans_;
  std::map<std::string, Task> tasks_;
  int leaders_ = 0;
  int offers_ = 0;

 public:
  Core core{PlantedTaskBug::none, past_};
  Instant now = Instant::from_millis(1);
  bool has_capacity = true;
  bool checks_replacements = false;  // which nobody answers
  int crashes_left = INT32_MAX;
};

class AppStatusTest : public testing::Test, public StatusRig {
 protected:
  void serve(std::uint32_t instances = 1) {
    const std::string id = deploy(app("ok", instances));
    pass(1);
    ASSERT_EQ(outcome(id), "succeeded Ready");
  }
  static App with_deadline(const std::string& command, int seconds) {
    App bad = app(command);
    bad.progress_deadline = Duration::seconds(seconds);
    return bad;
  }
  static App canary(const std::string& command) {
    App tried = with_deadline(command, 5);
    tried.canary = {20};
    tried.canary_time = Duration::seconds(10);
    return tried;
  }
  void requests(bool to_canary, const Answers& answers) {
    step(Answered{now, {{"web", to_canary ? entry().app.version : 0, answers}}});
  }
};

TEST_F(AppStatusTest, an_app_goes_from_pending_to_healthy_to_stopped) {
  has_capacity = false;
  const std::string id = deploy(app("ok"));
  pass(2);
  EXPECT_EQ(state(), "Pending WaitingForOffer");
  has_capacity = true;
  pass(1);
  EXPECT_EQ(state(), "Healthy Ready");
  EXPECT_EQ(outcome(id), "succeeded Ready");
  fail_over(false);
  EXPECT_EQ(state(), "Healthy Ready");
  step(Subscribed{now});
  deploy(app("ok", 0));
  pass(1);
  EXPECT_EQ(state(), "Stopped ScaledToZero");
}

TEST_F(AppStatusTest, a_crash_loop_is_one_in_every_sample_and_after_every_failover) {
  for (const int life : {4, 90}) {
    deploy(app("crash " + std::to_string(life)));
    pass(2 * life + 5);
    for (int sample = 0; sample < 40; ++sample) {
      if (sample % 7 == 0) {
        fail_over();
      }
      ASSERT_EQ(state(), "Failed CrashLoop") << life << " s, sample " << sample;
      pass(Duration::millis(life * std::int64_t{130}));
    }
    EXPECT_EQ(health().last_line, "last");
  }
  EXPECT_EQ(marks(), "failed failed");
  EXPECT_GT(entry().status.restarts, 8U);
  step(Retry{now, 0, "web"});
  EXPECT_EQ(state(), "Failed CrashLoop");
  deploy(app("ok"));
  pass(3);
  EXPECT_EQ(state(), "Healthy Ready");
}

TEST_F(AppStatusTest, a_command_that_exits_at_once_is_not_deployed) {
  App unchecked = with_deadline("crash 0", 10);
  unchecked.health_checks.clear();
  const std::string id = deploy(unchecked);
  pass(1);
  EXPECT_EQ(outcome(id), "running");
  EXPECT_TRUE(deployment(id).failure.has_value());
  pass(10);
  EXPECT_EQ(outcome(id), "failed ProgressDeadlineExceeded");
}

TEST_F(AppStatusTest, without_progress_a_deployment_fails_and_the_old_version_serves) {
  serve();
  const std::string id = deploy(with_deadline("503", 60));
  pass(1);
  EXPECT_EQ(state(), "Progressing HealthCheckFailing");
  EXPECT_EQ(health().cause.message, "health check of web.1 is failing: GET /health returned 503");
  pass(30);
  fail_over();
  pass(28);
  EXPECT_EQ(outcome(id), "running");
  pass(2);
  fail_over();
  EXPECT_EQ(outcome(id), "failed ProgressDeadlineExceeded");
  EXPECT_EQ(state(), "Degraded ProgressDeadlineExceeded");
  EXPECT_EQ(running("ok"), 1);
  EXPECT_TRUE(core.plans().contains(id));
  EXPECT_EQ(marks(), "stable failed");
}

TEST_F(AppStatusTest, a_pause_an_image_pull_and_a_dependency_stop_the_deadline) {
  serve();
  const std::string paused = deploy(with_deadline("503", 10));
  pass(5);
  step(Hold{now, 0, paused, true});
  pass(30);
  EXPECT_EQ(state(), "Progressing Paused");
  step(Hold{now, 0, paused, false});
  pass(4);
  EXPECT_EQ(outcome(paused), "running");
  pass(2);
  EXPECT_EQ(outcome(paused), "failed ProgressDeadlineExceeded");

  App db = with_deadline("pull", 10);
  db.name = "db";
  db.container = "image";
  App web = with_deadline("ok 2", 10);
  web.dependencies = {"db"};
  const std::string both = deploy({db, web});
  pass(60);
  EXPECT_EQ(outcome(both, "db") + ", " + state("db"), "running, Progressing PullingImage");
  EXPECT_EQ(outcome(both) + ", " + state(), "running, Progressing WaitingForDependency");
}

TEST_F(AppStatusTest, a_rollout_that_starts_nothing_meets_the_deadline) {
  checks_replacements = true;
  fail_over();
  serve();
  App next = with_deadline("ok 2", 10);
  next.stops_first = true;
  const std::string id = deploy(next);
  pass(11);
  EXPECT_EQ(outcome(id), "failed ProgressDeadlineExceeded");
  EXPECT_EQ(running("ok"), 1);
}

TEST_F(AppStatusTest, only_the_first_attempt_to_pull_stops_the_deadline) {
  App hanging = with_deadline("pull", 30);
  hanging.container = "image";
  const std::string id = deploy(hanging);
  pass(620);
  EXPECT_EQ(outcome(id), "running");
  pass(20);
  EXPECT_EQ(outcome(id), "failed ProgressDeadlineExceeded");
  EXPECT_TRUE(deployment(id).cause.message.contains("is pulling its image"));
}

TEST_F(AppStatusTest, a_chain_waits_link_by_link_and_fails_with_its_last_one) {
  std::vector<App> chain(5, with_deadline("ok", 10));
  for (std::size_t i = 0; i < chain.size(); ++i) {
    chain[i].name = "a" + std::to_string(i);
    chain[i].dependencies = {"a" + std::to_string(i + 1)};
  }
  deploy(chain[1]);
  pass(1);
  chain.back().command = "503";
  const std::string id = deploy(chain);
  EXPECT_EQ(entry("a0").after, std::set<std::string>{"a2"}) << "a1 does not change";
  pass(11);
  EXPECT_EQ(outcome(id, "a0"), "failed DependencyFailed");
  EXPECT_EQ(deployment(id, "a0").cause.message,
            "its dependency a2 cannot start, because its dependency a4 failed: " +
                deployment(id, "a4").cause.message);
  EXPECT_EQ(running("ok"), 1);
  chain.back().command = "ok";
  deploy(chain);
  pass(5);
  EXPECT_EQ(state("a0"), "Healthy Ready");
}

TEST_F(AppStatusTest, one_crash_of_a_new_instance_does_not_use_up_a_short_deadline) {
  App good = app("ok", 4);
  good.health_checks.clear();
  good.lingers = Duration::seconds(2);
  good.stops_first = true;
  deploy(good);
  pass(60);
  App unlucky = good;
  unlucky.command = "crash 6";
  unlucky.progress_deadline = Duration::seconds(15);
  crashes_left = 1;
  const std::string id = deploy(unlucky);
  pass(700);
  EXPECT_EQ(running("crash 6"), 4);
  EXPECT_TRUE(outcome(id).starts_with("succeeded")) << outcome(id);
}

TEST_F(AppStatusTest, after_a_crash_of_a_ready_new_instance_no_old_one_is_stopped) {
  for (const bool in_turn : {false, true}) {
    SCOPED_TRACE(in_turn ? "in turn" : "with a surge");
    App good = app("ok", 4);
    good.health_checks.clear();
    good.lingers = Duration::seconds(2);
    good.stops_first = in_turn;
    deploy(good);
    pass(60);
    App bad = good;
    bad.command = "crash 6";
    bad.progress_deadline = Duration::seconds(60);
    crashes_left = INT32_MAX;
    const std::string id = deploy(bad);
    pass(12);
    const long old = running("ok");
    ASSERT_GE(old, 2);
    for (int sample = 1; sample <= 400; ++sample) {
      if (sample % 150 == 0) {
        fail_over();
      }
      pass(Duration::millis(250));
      const Census census = census_of(entry());
      ASSERT_EQ(census.ready - census.updated, old) << "sample " << sample;
    }
    EXPECT_EQ(outcome(id), "failed ProgressDeadlineExceeded");
    crashes_left = 0;
    pass(200);
    EXPECT_EQ(running("crash 6"), 4) << "it has recovered";
    EXPECT_EQ(state(), "Healthy Ready");
  }
}

TEST_F(AppStatusTest, undoing_a_first_deployment_deletes_no_volume) {
  App db = app("503");
  db.name = "db";
  db.volumes.emplace_back();
  const std::string id = deploy({db, app("503")});
  pass(1);
  submit(undo(core, core.plans().at(id)));
  pass(1);
  EXPECT_FALSE(core.apps().contains("web"));
  ASSERT_TRUE(core.apps().contains("db"));
  EXPECT_EQ(outcome(id, "db") + ", " + state("db"), "rolled_back Cancelled, Stopped ScaledToZero");
}

TEST_F(AppStatusTest, an_init_step_is_not_called_a_pull) {
  App formatting = app("init");
  formatting.container = "image";
  deploy(formatting);
  pass(60);
  EXPECT_EQ(state(), "Progressing Starting");
  EXPECT_NE(health().cause.message.find("web.1 is running its init step format on a1"),
            std::string::npos);
}

TEST_F(AppStatusTest, each_new_instance_restarts_the_deadline) {
  serve(4);
  App slow = with_deadline("ok 2", 10);
  slow.instances = 4;
  slow.surplus_max_milli = 250;
  slow.min_healthy = Duration::seconds(8);
  const std::string id = deploy(slow);
  pass(7);
  EXPECT_EQ(state(), "Progressing MinHealthyTime");
  EXPECT_EQ(running("ok"), 4);
  pass(30);
  EXPECT_EQ(outcome(id), "succeeded Ready");
}

TEST_F(AppStatusTest, auto_revert_returns_to_the_last_stable_version) {
  serve();
  const std::string first = deploy(app("503"));
  pass(1);
  App second = with_deadline("crash 3", 20);
  second.min_healthy = Duration::seconds(10);
  second.auto_revert = true;
  const std::string id = deploy(second);
  EXPECT_EQ(outcome(first), "failed Superseded");
  EXPECT_EQ(rollback_target(core, "web").value_or(App()).command, "ok");
  pass(26);
  fail_over();
  EXPECT_EQ(outcome(id), "rolled_back ProgressDeadlineExceeded");
  EXPECT_EQ(outcome(deployment(id).next), "succeeded Ready");
  EXPECT_EQ(entry().app.command, "ok");
  EXPECT_EQ(state(), "Healthy Ready");
  EXPECT_EQ(marks(), "stable failed failed stable");
  EXPECT_FALSE(rollback_target(core, "web").has_value());
}

TEST_F(AppStatusTest, without_a_stable_version_nothing_is_reverted) {
  App first = with_deadline("503", 5);
  first.auto_revert = true;
  const std::string id = deploy(first);
  pass(6);
  EXPECT_EQ(outcome(id), "failed ProgressDeadlineExceeded");
  EXPECT_EQ(state(), "Failed ProgressDeadlineExceeded");
}

TEST_F(AppStatusTest, scaling_continues_a_deployment_and_deleting_ends_it) {
  serve();
  const std::string update = deploy(app("ok 2"));
  const std::string scale = deploy(app("ok 2", 2));
  pass(2);
  EXPECT_EQ(outcome(update) + ", " + outcome(scale), "succeeded Ready, succeeded Ready");
  const std::string bad = deploy(app("503"));
  Deploy removal;
  removal.removed = {"web"};
  const std::string gone = submit(removal);
  pass(1);
  std::map<std::string, DeploymentState> states;
  for (const auto& [name, one] : core.deleted_deployments()) {
    states[one.id] = one.state;
  }
  EXPECT_EQ(states[bad], DeploymentState::failed);
  EXPECT_EQ(states[gone], DeploymentState::succeeded);
}

TEST_F(AppStatusTest, a_canary_needs_evidence_while_the_old_version_has_traffic) {
  serve();
  const std::string id = deploy(canary("ok 2"));
  pass(1);
  requests(false, {100, 0});
  pass(60);
  EXPECT_EQ(outcome(id) + ", " + state(), "running, Progressing CanaryNoTraffic");
  requests(true, {1, 1});
  pass(1);
  EXPECT_EQ(state(), "Progressing CanaryNoTraffic");
  requests(true, {9, 9});
  pass(1);
  fail_over();
  EXPECT_EQ(outcome(id), "rolled_back CanaryFailed");
  EXPECT_NE(deployment(id).cause.message.find("10 of its 10 requests failed"), std::string::npos);
  EXPECT_EQ(marks(), "stable failed stable");

  const std::string promoted = deploy(canary("ok 3"));
  pass(1);
  requests(false, {100, 0});
  pass(20);
  step(Hold{now, 0, promoted, false});
  pass(2);
  EXPECT_EQ(outcome(promoted), "succeeded Ready");
}

TEST_F(AppStatusTest, a_canary_with_hold_is_left_to_a_person_without_evidence) {
  serve();
  App held = canary("ok 2");
  held.canary_holds = true;
  const std::string id = deploy(held);
  pass(1);
  requests(false, {1, 0});
  pass(12);
  EXPECT_EQ(state(), "Progressing AwaitingPromotion");
  step(Hold{now, 0, id, false});
  pass(2);
  EXPECT_EQ(outcome(id), "succeeded Ready");
}

TEST_F(AppStatusTest, a_canary_can_be_judged_by_latency) {
  serve();
  for (const auto& [micros, expected] :
       {std::pair(2'000'000U, "rolled_back CanaryFailed"), std::pair(30'000U, "succeeded Ready")}) {
    App tried = canary("ok 2");
    tried.canary_latency_milli = 2000;
    const std::string id = deploy(tried);
    pass(1);
    requests(false, {100, 0, 100, std::uint64_t{100} * 20'000});
    requests(true, {10, 0, 10, std::uint64_t{10} * micros});
    pass(12);
    EXPECT_EQ(outcome(id), expected);
  }
}

TEST_F(AppStatusTest, a_canary_that_never_becomes_ready_meets_the_deadline) {
  serve();
  const std::string id = deploy(canary("503"));
  pass(6);
  EXPECT_EQ(outcome(id), "failed ProgressDeadlineExceeded");
}

TEST_F(AppStatusTest, a_new_leader_knows_all_versions_that_run) {
  serve(2);
  App second = app("ok 2", 2);
  second.surplus_max_milli = 500;
  second.min_healthy = Duration::seconds(4);
  const std::string id = deploy(second);
  pass(Duration::millis(4500));
  step(Hold{now, 0, id, true});
  deploy(app("503", 2));
  pass(1);
  ASSERT_EQ(running("ok"), 1);
  ASSERT_EQ(entry().overtaken.size(), 1U);
  const auto overtaken = entry().overtaken;
  fail_over();
  EXPECT_EQ(entry().overtaken, overtaken);
}

TEST_F(AppStatusTest, only_a_bridged_task_has_an_address_of_its_own) {
  for (const bool bridged : {false, true}) {
    App web = app("ok");
    web.bridged = bridged;
    deploy(web);
    pass(1);
    Update update{now, entry().instances.at(1).task_id, "A1", TaskState::running, "u", "", ""};
    update.address = "172.17.0.2";
    step(update);
    EXPECT_EQ(entry().instances.at(1).address, bridged ? "172.17.0.2" : "");
  }
}

App random_app(Prng& prng) {
  const char* const commands[] = {"ok", "ok 2", "503", "crash 0", "crash 3", "crash 70"};
  App app = StatusRig::app(commands[prng.below(6)], static_cast<std::uint32_t>(prng.below(4)));
  app.health_checks = app.command == "503" || prng.chance(1, 2) ? "check" : "";
  app.progress_deadline = Duration::seconds(20);
  app.min_healthy = Duration::seconds(prng.chance(1, 3) ? 6 : 0);
  app.auto_revert = prng.chance(1, 3);
  app.surplus_max_milli = prng.chance(1, 2) ? 1000 : 0;
  app.serving_min_milli = prng.chance(1, 2) ? 1000 : 500;
  app.restarts_max = prng.chance(1, 5) ? 2 : restarts_without_end;
  app.canary_time = Duration::seconds(5);
  app.stops_first = prng.chance(1, 4);
  app.min_available = prng.chance(1, 4) ? app.instances : 0;
  app.lingers = Duration::seconds(prng.chance(1, 2) ? 2 : 0);
  app.layer = prng.chance(1, 3) ? app.command : "";
  if (prng.chance(1, 4)) {
    app.canary = {50};
  }
  return app;
}

// Whatever is deployed and whenever the leader fails: a final state never changes, every deployment
// gets one, and an app whose instances keep crashing is never Healthy.
TEST(AppStatusProperty, failures_are_never_healthy_and_deployments_end) {
  for (std::uint64_t seed = 1; seed <= 60 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Prng prng(seed);
    StatusRig rig;
    rig.checks_replacements = seed % 4 == 0;
    std::map<std::string, DeploymentState> ended;
    for (int act = 0; act < 12; ++act) {
      if (act == 0 || prng.chance(2, 3)) {
        rig.deploy(random_app(prng));
      } else {
        rig.fail_over();
      }
      rig.pass(Duration::millis(prng.between(0, 15'000)));
      for (const AppDeployment& one : rig.entry().status.deployments) {
        if (one.state != DeploymentState::running || ended.contains(one.id)) {
          EXPECT_EQ(ended.try_emplace(one.id, one.state).first->second, one.state) << one.id;
        }
      }
    }
    rig.pass(150);
    EXPECT_FALSE(is_deploying(rig.entry().status)) << rig.health().cause.message;
    const App app = rig.entry().app;  // a failover replaces the entry
    for (int sample = 0; sample < 30; ++sample) {
      if (prng.chance(1, 5)) {
        rig.fail_over();
      }
      const bool fails = !app.command.starts_with("ok") && app.instances != 0;
      EXPECT_FALSE(fails && rig.health().state == HealthState::healthy) << app.command;
      rig.pass(3);
    }
  }
}

}  // namespace
}  // namespace synod::services::core
