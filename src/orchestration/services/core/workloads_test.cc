// Global apps, runs to completion, conditions of dependencies, stable identities, published ports,
// colocation, roles and disks: with agents that come and go, and leaders that change.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/health.h"

namespace synod::services::core {
namespace {

// Commands: "ok..." passes its check, "sick" never does, "exit N" ends with N after two seconds,
// "slow" fails after 100.
class Workloads : public testing::Test {
 protected:
  Workloads() {
    for (const char* name : {"a1", "a2", "a3"}) {
      join(name);
    }
    fail_over();
  }

  static App app(const std::string& name, const std::string& command = "ok") {
    App made;
    made.name = name;
    made.command = command;
    made.backoff_max = Duration::seconds(1);
    return made;
  }
  static App once(const std::string& name, const std::string& command) {
    App made = app(name, command);
    made.restart = RestartPolicy::never;
    made.keeps_result = made.completes = true;
    return made;
  }
  static App after(App made, const std::string& other, Condition condition) {
    made.dependencies.push_back(other);
    made.conditions[other] = condition;
    return made;
  }
  static App global(const std::string& command = "ok") {
    App made = app("each", command);
    made.global = true;
    return made;
  }
  static App stable(const std::string& command = "ok") {
    App made = app("zk", command);
    made.stable_identity = true;
    made.instances = 3;
    made.health_checks = "check";
    return made;
  }
  static App publishing(const std::string& name, const std::string& protocol,
                        const std::string& address) {
    App made = app(name);
    made.bridged = true;
    made.ports = {{0, protocol, "", {}, 80, 8080, true, address}};
    return made;
  }

  Offer& join(const std::string& name) {
    return agents_[name] = {"",
                            name,
                            name,
                            4000,
                            4'000'000,
                            1'000'000,
                            {{31000, 31009}},
                            name,
                            {{"name", name}}};
  }
  // Its tasks run on, unheard.
  void lose(const std::string& agent) {
    away_.insert(agent);
    for (const auto& [id, task] : std::map(tasks_)) {
      if (task.agent == agent) {
        report(id, "");
      }
    }
    step(AgentLost{now_, agent});
  }
  void come_back(const std::string& agent) { away_.erase(agent); }
  void drain(const std::string& agent) {
    agents_.erase(agent);
    step(Leave{now_, 1, agent});
    pass(10);
    for (const auto& [id, task] : std::map(tasks_)) {
      if (task.agent == agent) {
        end(id, TaskState::killed, true);
      }
    }
  }

  void deploy(std::vector<App> apps, std::vector<std::string> restarted = {}) {
    const std::int64_t at_ms = std::max(wall(), core_.next_version_ms());
    step(Deploy{now_,
                1,
                "d" + std::to_string(at_ms),
                at_ms,
                true,
                std::move(apps),
                {},
                std::move(restarted)});
  }
  void fail_over() {
    Lead lead{now_, "t" + std::to_string(++serial_), {}};
    for (const auto& [name, record] : records_) {
      lead.records.push_back(record);
    }
    for (const auto& [id, plan] : plans_) {
      lead.plans.push_back(plan);
    }
    lead.at_ms = wall();
    suppressed_ = false;
    roles_.clear();
    step(lead);
    step(Subscribed{now_});
  }
  void pass(int seconds) {
    for (int i = 0; i < seconds * 4; ++i) {
      now_ = now_ + Duration::millis(250);
      offer();
      for (const auto& [id, task] : std::map(tasks_)) {
        const Duration age = now_ - task.started;
        if ((task.command.starts_with("exit") && age >= Duration::seconds(2)) ||
            (task.command == "slow" && age >= Duration::seconds(100))) {
          end(id, task.command.starts_with("exit 0") ? TaskState::finished : TaskState::failed);
        }
      }
      step(Tick{now_});
    }
  }
  void step(const Event& event) {
    queue_.push_back(event);
    if (queue_.size() > 1) {
      return;
    }
    for (; !queue_.empty(); queue_.pop_front()) {
      Effects effects;
      core_.step(queue_.front(), effects);
      EXPECT_EQ(core_.check(), "");
      for (const Effect& effect : effects) {
        std::visit([this](const auto& one) { perform(one); }, effect);
      }
    }
  }

  // "1@a1 2@a2"
  std::string where(const std::string& name) const {
    std::multiset<std::string> all;
    for (const auto& [id, task] : tasks_) {
      if (task.app == name) {
        all.insert(std::to_string(task.launch.index) + "@" + task.agent);
      }
    }
    std::string text;
    for (const std::string& one : all) {
      text += (text.empty() ? "" : " ") + one;
    }
    return text;
  }
  Health health(const std::string& name) const {
    return health_of(core_.apps().at(name), census_of(core_.apps().at(name)));
  }
  std::string state(const std::string& name) const {
    return to_string(health(name).state) + (" " + health(name).cause.reason);
  }
  std::string outcome(const std::string& name) const {
    const AppDeployment& last = core_.apps().at(name).status.deployments.back();
    return to_string(last.state) + (last.cause.reason.empty() ? "" : " " + last.cause.reason);
  }

  Core core_;
  Instant now_ = Instant::from_millis(1);
  std::map<std::string, Offer> agents_;
  std::map<std::string, std::vector<TaskLaunch>> launches_;  // by app
  std::map<std::string, std::size_t> most_;                  // tasks of each app at once
  std::size_t fewest_ = SIZE_MAX;                            // tasks of all apps at once
  std::string refusal_;

 private:
  struct Task {
    std::string app;
    std::string command;
    std::string agent;
    TaskLaunch launch;
    Instant started;
  };

  std::int64_t wall() const { return 1'000'000 + now_.millis(); }
  void offer() {
    Offers offers{now_, {}, wall()};
    for (const auto& [name, agent] : agents_) {
      if (!suppressed_ && !away_.contains(name) &&
          (agent.folder.empty() || roles_.contains(agent.folder))) {
        offers.offers.emplace_back(agent).id = "o" + std::to_string(++serial_);
      }
    }
    if (!offers.offers.empty()) {
      step(offers);
    }
  }
  void end(const std::string& id, TaskState how, bool drained = false) {
    Update update{now_, id, tasks_.at(id).agent, how, "u", "exit status 3", "", wall()};
    update.drained = drained;
    tasks_.erase(id);
    fewest_ = std::min(fewest_, tasks_.size());
    step(update);
  }
  void report(const std::string& id, const std::string& uuid) {
    const Task& task = tasks_.at(id);
    Update update{now_, id, task.agent, TaskState::running, uuid, "", "", wall()};
    if (away_.contains(task.agent)) {
      update.state = TaskState::lost;
      update.agent_gone = true;
    } else if (task.command != "sick") {
      update.healthy = true;
    }
    step(update);
  }

  void perform(const Accept& accept) {
    for (const AppLaunch& launch : accept.apps) {
      const std::string& name = launch.app.name;
      for (const TaskLaunch& task : launch.tasks) {
        tasks_[task.task_id] = {name, launch.app.command, accept.agent_id, task, now_};
        launches_[name].push_back(task);
        const auto count =
            std::ranges::count_if(tasks_, [&](const auto& one) { return one.second.app == name; });
        most_[name] = std::max(most_[name], static_cast<std::size_t>(count));
        report(task.task_id, "u");
      }
    }
  }
  void perform(const Kill& kill) {
    if (tasks_.contains(kill.task_id) && !away_.contains(kill.agent_id)) {
      end(kill.task_id, TaskState::killed);
    }
  }
  void perform(const Reconcile& reconcile) {
    for (const auto& [id, agent] : reconcile.tasks) {
      if (tasks_.contains(id)) {
        report(id, "");
      } else {
        step(Update{now_, id, agent, TaskState::lost, "", "", "master"});
      }
    }
  }
  void perform(const Store& store) {
    records_[store.record.app.name] = store.record;
    step(Stored{now_, store.serial});
  }
  void perform(const StorePlan& store) { plans_[store.plan.id] = store.plan; }
  void perform(const ErasePlan& erase) { plans_.erase(erase.id); }
  void perform(const Suppress& /*effect*/) { suppressed_ = true; }
  void perform(const Revive& revive) {
    suppressed_ = false;
    roles_ = revive.folders;
  }
  void perform(const Reply& reply) { refusal_ = reply.error; }
  void perform(const Continue& /*effect*/) { step(GoOn{now_}); }
  template <typename Other>
  void perform(const Other& /*effect*/) {}

  std::deque<Event> queue_;
  std::map<std::string, Record> records_;
  std::map<std::string, Plan> plans_;
  std::map<std::string, Task> tasks_;
  std::set<std::string> away_;
  std::set<std::string> roles_;
  bool suppressed_ = false;
  int serial_ = 0;
};

TEST_F(Workloads, a_global_app_follows_its_agents) {
  pass(1);
  deploy({global()});
  EXPECT_EQ(outcome("each"), "running") << "no agent was offered yet";
  pass(3);
  EXPECT_EQ(where("each"), "1@a1 2@a2 3@a3");
  EXPECT_EQ(outcome("each"), "succeeded Ready");
  fail_over();
  join("a4");
  pass(3);
  EXPECT_EQ(where("each"), "1@a1 2@a2 3@a3 4@a4");
  drain("a2");
  lose("a3");
  pass(1);
  EXPECT_EQ(health("each").cause.message, "2 of 2 instances ready");
  EXPECT_EQ(launches_["each"].size(), 4U);
  deploy({app("each")});
  EXPECT_EQ(refusal_, "the mode of /each cannot be changed: delete the app first");
}

TEST_F(Workloads, a_global_app_is_updated_one_agent_at_a_time_and_leaves_those_that_match_no_more) {
  deploy({global()});
  pass(3);
  deploy({global("ok 2")});
  pass(20);
  EXPECT_EQ(outcome("each"), "succeeded Ready");
  EXPECT_EQ(launches_["each"].size(), 6U);
  EXPECT_EQ(most_["each"], 3U);
  EXPECT_EQ(fewest_, 2U);
  App narrow = global();
  narrow.constraints = {{"name", Constraint::Operator::is, "a2"}};
  deploy({narrow});
  pass(20);
  EXPECT_EQ(where("each"), "2@a2");
  narrow.constraints.front().value = "none";
  deploy({narrow});
  pass(5);
  EXPECT_EQ(state("each"), "Stopped NoMatchingNodes");
}

TEST_F(Workloads, a_global_app_names_the_agent_without_room_until_that_is_gone) {
  agents_["a2"].cpus_milli = 10;
  deploy({global()});
  pass(40);
  EXPECT_EQ(health("each").cause.message, "each.2 cannot be placed on a2: not enough CPU");
  agents_.erase("a2");
  fail_over();
  pass(35);
  EXPECT_EQ(outcome("each"), "succeeded Ready");
}

TEST_F(Workloads, a_global_app_keeps_to_its_quota) {
  const Quotas::Limits limits = {{"cpus", 250}};
  step(SetQuotas{now_, {{"team", limits}}});
  App each = global();
  each.name = "team/each";
  deploy({each});
  pass(5);
  EXPECT_EQ(where("team/each"), "1@a1 2@a2");
  EXPECT_EQ(outcome("team/each"), "failed Unschedulable");
  step(SetQuotas{now_, {}});
  pass(2);
  EXPECT_EQ(health("team/each").cause.message, "3 of 3 instances ready");
}

TEST_F(Workloads, a_version_that_has_completed_does_not_run_again) {
  deploy({once("migrate", "exit 0")});
  pass(1);
  EXPECT_EQ(outcome("migrate") + ", " + state("migrate"),
            "running, Progressing RunningToCompletion");
  pass(2);
  EXPECT_EQ(outcome("migrate") + ", " + state("migrate"), "succeeded Completed, Stopped Completed");
  fail_over();
  deploy({once("migrate", "exit 0")});
  pass(5);
  EXPECT_EQ(outcome("migrate"), "succeeded Completed");
  EXPECT_EQ(launches_["migrate"].size(), 1U);
  deploy({once("migrate", "exit 0 again")});
  pass(5);
  deploy({}, {"migrate"});
  pass(5);
  EXPECT_EQ(launches_["migrate"].size(), 3U);
}

TEST_F(Workloads, each_attempt_counts_however_long_it_takes) {
  App migrate = once("migrate", "slow");
  migrate.restart = RestartPolicy::on_failure;
  migrate.restarts_max = 2;
  migrate.progress_deadline = Duration::seconds(20);
  deploy({migrate});
  pass(150);
  fail_over();
  pass(200);
  EXPECT_EQ(launches_["migrate"].size(), 3U);
  EXPECT_EQ(outcome("migrate"), "failed RestartLimitReached");
}

TEST_F(Workloads,
       a_server_that_is_never_restarted_is_deployed_once_it_runs_and_leaves_a_drained_agent) {
  App web = once("web", "ok");
  web.completes = false;
  deploy({web});
  pass(2);
  EXPECT_EQ(outcome("web"), "succeeded Ready");
  drain("a1");
  EXPECT_EQ(where("web"), "1@a2");
}

TEST_F(Workloads, a_failed_dependency_fails_its_dependants_until_it_is_repaired) {
  const App web = after(app("web"), "migrate", Condition::completed);
  deploy({after(app("front"), "web", Condition::started), web, once("migrate", "exit 1"),
          app("other")});
  pass(1);
  EXPECT_EQ(health("web").cause.message, "waiting for migrate to complete");
  pass(3);
  EXPECT_EQ(outcome("web") + ", " + outcome("front") + ", " + outcome("other"),
            "failed DependencyFailed, failed DependencyFailed, succeeded Ready");
  EXPECT_EQ(health("web").cause.message,
            "its dependency migrate failed: exit status 3 (TASK_FAILED)");
  deploy({once("migrate", "exit 0")});  // which cancels the deployment that they wait in
  fail_over();
  pass(1);
  EXPECT_EQ(where("web"), "");
  pass(3);
  EXPECT_EQ(state("web") + ", " + state("front"), "Healthy Ready, Healthy Ready");
}

TEST_F(Workloads, conditions_hold_for_apps_of_other_deployments) {
  App db = app("db", "sick");
  db.health_checks = "check";
  db.progress_deadline = Duration::seconds(5);
  deploy({db});
  deploy({after(app("early"), "db", Condition::started),
          after(app("late"), "db", Condition::healthy),
          after(app("never"), "db", Condition::completed)});
  pass(2);
  EXPECT_EQ(outcome("early") + ", " + outcome("late") + ", " + outcome("never"),
            "succeeded Ready, running, failed DependencyFailed");
  pass(5);
  EXPECT_EQ(health("late").cause.message, "its dependency db exceeded its progress deadline");
  deploy({app("late")});
  pass(2);
  EXPECT_EQ(outcome("late"), "succeeded Ready") << "it depends on nothing any more";
}

TEST_F(Workloads, a_chain_is_updated_without_a_pause_for_each_link) {
  for (const char* command : {"ok", "ok 2"}) {
    std::vector<App> chain = {app("s1", command)};
    for (int i = 2; i <= 6; ++i) {
      chain.push_back(
          after(app("s" + std::to_string(i), command), chain.back().name, Condition::healthy));
    }
    deploy(chain);
    pass(8);
    EXPECT_TRUE(core_.plans().empty()) << command;
  }
}

TEST_F(Workloads, the_old_version_of_a_run_does_not_start_while_the_new_one_waits) {
  deploy({once("first", "exit 0"), after(once("second", "exit 1"), "first", Condition::completed)});
  pass(6);
  deploy(
      {once("first", "exit 0 b"), after(once("second", "exit 0"), "first", Condition::completed)});
  pass(1);
  EXPECT_EQ(where("second"), "");
  pass(5);
  EXPECT_EQ(outcome("second"), "succeeded Completed");
  EXPECT_EQ(launches_["second"].size(), 2U);
}

TEST_F(Workloads, a_stable_identity_is_never_held_twice) {
  deploy({stable()});
  pass(1);
  deploy({stable("ok 2")});
  pass(5);
  EXPECT_EQ(launches_["zk"].size(), 6U);
  EXPECT_EQ(fewest_, 2U);
  ASSERT_EQ(where("zk"), "1@a1 2@a2 3@a3");
  lose("a2");
  fail_over();
  deploy({stable("ok 2")});
  pass(60);
  EXPECT_EQ(health("zk").cause.message,
            "zk.2 may still run on a2, which was lost, and is not started a second time");
  come_back("a2");
  pass(1);
  EXPECT_EQ(state("zk"), "Healthy Ready");
  EXPECT_EQ(most_["zk"], 3U);
  App fewer = stable("ok 2");
  fewer.instances = 2;
  fewer.oldest_end_first = true;
  deploy({fewer});
  EXPECT_EQ(where("zk"), "1@a1 2@a2");
}

TEST_F(Workloads, a_stable_identity_moves_once_its_task_has_stopped_itself) {
  App zk = stable();
  zk.stops_after = Duration::seconds(15);
  deploy({zk});
  pass(1);
  lose("a2");
  pass(5);
  fail_over();
  pass(15);
  EXPECT_EQ(launches_["zk"].size(), 3U);
  pass(6);
  EXPECT_EQ(state("zk"), "Healthy Ready");
}

TEST_F(Workloads, stable_identities_do_not_share_a_named_volume) {
  App zk = stable();
  zk.keeps = Keeps::volumes;
  zk.instances = 4;
  deploy({zk});
  pass(2);
  EXPECT_EQ(where("zk"), "1@a1 2@a2 3@a3");
}

TEST_F(Workloads, an_update_spreads_the_new_version_whatever_else_the_nodes_run) {
  App other = app("other");
  other.instances = 4;
  App web = app("web");
  web.instances = 2;
  agents_.erase("a3");
  deploy({other, web});
  pass(2);
  join("a3");
  web.command = "ok 2";
  deploy({web});
  pass(20);
  EXPECT_EQ(core_.apps().at("web").tasks_on.size(), 2U) << where("web");
}

TEST_F(Workloads, instances_spread_over_zones_before_nodes) {
  agents_["a1"].traits["@zone"] = agents_["a2"].traits["@zone"] = "east";
  agents_["a3"].traits["@zone"] = "west";
  App web = app("web");
  deploy({web});
  pass(2);
  web.instances = 2;
  deploy({web});
  pass(2);
  EXPECT_EQ(where("web"), "1@a1 2@a3");
}

class Moves : public Workloads {
 protected:
  // Both instances are on a1, and an update could stop either at once.
  Moves() {
    agents_.erase("a2");
    agents_.erase("a3");
    web_.instances = 2;
    web_.serving_min_milli = 0;
    deploy({web_});
    pass(10);
  }
  void move() { step(MoveInstance{now_, "web", 2, "a2", "a2"}); }

  App web_ = app("web");
};

TEST_F(Moves, the_old_instance_stops_once_the_new_one_is_ready_also_over_a_failover) {
  join("a2").cpus_milli = 200;
  join("a3");
  move();
  move();
  fail_over();
  pass(2);
  EXPECT_EQ(where("web"), "1@a1 2@a1 2@a2");
  EXPECT_EQ(state("web"), "Progressing Rebalancing");
  pass(20);
  EXPECT_EQ(where("web"), "1@a1 2@a2");
  EXPECT_EQ(fewest_, 2U);
  EXPECT_EQ(state("web"), "Healthy Ready");
}

TEST_F(Moves, it_is_given_up_if_the_target_has_no_capacity) {
  join("a2").cpus_milli = 1;
  move();
  pass(40);
  EXPECT_EQ(where("web"), "1@a1 2@a1");
  EXPECT_EQ(launches_["web"].size(), 2U);
  EXPECT_EQ(state("web"), "Healthy Ready");
}

TEST_F(Moves, it_is_given_up_if_the_target_is_lost) {
  join("a2");
  move();
  pass(1);
  lose("a2");
  pass(1);
  come_back("a2");
  pass(400);
  EXPECT_EQ(core_.apps().at("web").tasks_on, (std::map<std::string, std::uint32_t>{{"a1", 2}}));
  EXPECT_EQ(state("web"), "Healthy Ready");
}

TEST_F(Moves, an_update_overtakes_it) {
  move();
  pass(1);
  web_.command = "ok 2";
  deploy({web_});
  pass(20);
  EXPECT_EQ(where("web"), "1@a1 2@a1");
  EXPECT_EQ(outcome("web"), "succeeded Ready");
  EXPECT_FALSE(core_.apps().at("web").move);
}

TEST_F(Moves, an_app_opts_out_without_a_restart) {
  join("a2");
  web_.rebalances = false;
  deploy({web_});
  pass(10);
  move();
  pass(20);
  EXPECT_EQ(launches_["web"].size(), 2U);
}

TEST_F(Workloads, a_published_port_is_exclusive_on_its_machine) {
  agents_.erase("a3");
  agents_["a2"].host = "a1";
  deploy({publishing("a", "tcp", "127.0.0.1"), publishing("b", "udp", ""),
          publishing("c", "tcp", "10.0.0.1")});
  pass(1);
  EXPECT_TRUE(core_.plans().empty());
  EXPECT_EQ(launches_["a"].at(0).unoffered, std::set<std::uint32_t>{8080});
  fail_over();
  deploy({publishing("d", "tcp", "")});
  pass(2);
  EXPECT_EQ(health("d").cause.message, "d.1 cannot be placed: no agent has port 8080 free");
  App changed = publishing("b", "udp", "");
  changed.command = "ok 2";
  deploy({changed});
  pass(6);
  EXPECT_EQ(outcome("b"), "succeeded Ready");
  EXPECT_EQ(most_["b"], 1U);
}

TEST_F(Workloads, a_published_port_within_the_offered_range_is_taken_from_the_offer) {
  App web = publishing("web", "tcp", "");
  web.ports.front().outside = 31000;
  web.ports.push_back({0, "udp", "", {}, 80, 31000, true});
  web.ports.emplace_back();
  deploy({web});
  pass(1);
  EXPECT_EQ(launches_["web"].at(0).ports, (std::vector<std::uint32_t>{31000, 31000, 31001}));
  EXPECT_TRUE(launches_["web"].at(0).unoffered.empty());
}

TEST_F(Workloads, colocated_apps_start_and_move_together) {
  std::vector<App> project = {app("p/a"), app("p/b"), app("q/c")};
  for (App& one : project) {
    one.colocated = one.stops_first = true;
  }
  project[1].instances = 2;
  deploy(project);
  pass(1);
  EXPECT_EQ(where("p/a") + ", " + where("p/b") + ", " + where("q/c"), "1@a1, 1@a1 2@a1, 1@a2");
  drain("a1");
  pass(1);
  EXPECT_EQ(where("p/a") + ", " + where("p/b"), "1@a3, 1@a3 2@a3");
  EXPECT_EQ(most_["p/b"], 2U);
  App large = app("p/large");
  large.colocated = true;
  agents_["a3"].mem_milli = 1;
  deploy({large});
  pass(1);
  EXPECT_EQ(health("p/large").cause.message,
            "p/large.1 cannot be placed on a3, where its group runs: not enough memory");
}

TEST_F(Workloads, reserved_resources_go_to_their_role_alone) {
  Offer& edge = join("edge");
  edge.folder = "public";
  edge.reserved = {60, 200'000, 0, {{80, 80}}};
  App only = app("only");
  only.accepted_roles = {"public"};
  only.cpus_milli = 50;
  only.ports.emplace_back();
  deploy({only});
  pass(1);
  EXPECT_EQ(where("only"), "1@edge");
  EXPECT_EQ(launches_["only"].at(0).reserved, (ReservedShare{"public", 50, 128'000, 0, {80}}));
  only.name = "large";
  only.cpus_milli = 100;
  App mixed = app("mixed");
  mixed.role = "public";
  mixed.constraints = {{"name", Constraint::Operator::is, "edge"}};
  deploy({only, mixed});
  pass(1);
  EXPECT_EQ(health("large").cause.message,
            "large.1 cannot be placed: not enough CPU reserved for the role public");
  EXPECT_EQ(launches_["mixed"].at(0).reserved.cpus_milli, 60);
}

TEST_F(Workloads, a_port_that_an_app_names_is_the_last_dynamic_port) {
  agents_.erase("a2");
  agents_.erase("a3");
  App named = app("named");
  named.ports.emplace_back().number = 31000;
  named.ports_required = true;
  named.cpus_milli = 1'000'000;  // so it waits
  App any = app("any");
  any.ports.emplace_back();
  any.instances = 10;
  deploy({any, named});
  pass(1);
  ASSERT_EQ(launches_["any"].size(), 10U);
  EXPECT_EQ(launches_["any"].front().ports.at(0), 31001U);
  EXPECT_EQ(launches_["any"].back().ports.at(0), 31000U);
}

TEST_F(Workloads, a_volume_takes_the_smallest_disk_that_suits_it) {
  Offer& agent = agents_["a2"];
  agent.may_reserve = true;
  agent.disks = {{DiskType::mount, "/huge", 900}, {DiskType::mount, "/large", 300},
                 {DiskType::mount, "/slow", 150}, {DiskType::mount, "/good", 200},
                 {DiskType::mount, "/small", 50}, {DiskType::path, "/shared", 500}};
  App db = app("db");
  db.keeps = Keeps::volumes;
  db.instances = 3;
  db.volumes = {
      {"data", 100, DiskType::mount, 400, {{"path", Constraint::Operator::unlike, "/slow"}}},
      {"log", 10, DiskType::path}};
  deploy({db});
  Offer one = agent;
  one.id = "o";
  step(Offers{now_, {one}});
  ASSERT_EQ(launches_["db"].size(), 2U);
  EXPECT_EQ(launches_["db"][0].disks,
            (std::vector<Disk>{{DiskType::mount, "/good", 200}, {DiskType::path, "/shared", 10}}));
  EXPECT_EQ(launches_["db"][1].disks.at(0).path, "/large");
}

}  // namespace
}  // namespace synod::services::core
