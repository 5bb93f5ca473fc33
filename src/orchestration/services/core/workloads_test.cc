// Global apps, runs to completion, conditions of dependencies, stable identities, published ports,
// colocation, roles and disks: with agents that come and go, and leaders that change.
#include "orchestration/services/core/workloads_test.h"

#include <functional>

#include "orchestration/services/core/requests.h"

namespace synod::services::core {
namespace {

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
  set_free(agents_["a2"], "cpus", 10);
  deploy({global()});
  pass(40);
  EXPECT_EQ(health("each").cause.message, "each.2 cannot be placed on a2: not enough CPU");
  agents_.erase("a2");
  fail_over();
  pass(35);
  EXPECT_EQ(outcome("each"), "succeeded Ready");
}

TEST_F(Workloads, no_fault_of_its_machine_repeats_what_runs_at_most_once) {
  int count = 0;
  for (const char* label : {"compose.oneoff", "compose.once", "compose.project", "other"}) {
    for (const Keeps keeps : {Keeps::nothing, Keeps::volumes}) {
      for (const bool is_lost_first : {false, true}) {
        App one = app("app" + std::to_string(++count));
        one.instances = 1;
        one.restart = RestartPolicy::never;
        one.keeps_result = true;
        one.keeps = keeps;
        one.labels[label] = "true";
        deploy({one});
        pass(3);
        const std::string agent = where(one.name).substr(2);
        if (is_lost_first) {
          lose(agent);
          pass(3);
          fail_over();
          pass(3);
        }
        reboot(agent);
        pass(5);
        fail_over();
        pass(5);
        // Compose's default is "never" too, but most such services are servers.
        EXPECT_EQ(launches_[one.name].size(), one.labels.contains("compose.project") ? 2U : 1U)
            << one.name;
      }
    }
  }
}

TEST_F(Workloads, what_never_restarts_fails_with_its_node_and_runs_on_if_that_returns) {
  deploy({once("migrate", "ok")});
  pass(3);
  const std::string agent = where("migrate").substr(2);
  lose(agent);
  pass(3);
  EXPECT_EQ(outcome("migrate"), "failed RestartLimitReached");
  come_back(agent);
  step(Update{now_, launches_["migrate"].front().task_id, agent, TaskState::running, "u", "", ""});
  pass(3);
  EXPECT_EQ(where("migrate") + ", " + state("migrate"),
            "1@" + agent + ", Progressing RunningToCompletion");
  lose(agent);
  fail_over();
  pass(3);
  EXPECT_EQ(launches_["migrate"].size(), 1U);
  deploy({once("migrate", "ok")});
  pass(3);
  EXPECT_EQ(launches_["migrate"].size(), 2U) << "a second apply starts it";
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
  set_free(join("a2"), "cpus", 200);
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
  set_free(join("a2"), "cpus", 1);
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
  set_free(agents_["a3"], "mem", 1);
  deploy({large});
  pass(1);
  EXPECT_EQ(health("p/large").cause.message,
            "p/large.1 cannot be placed on a3, where its group runs: not enough memory");
}

TEST_F(Workloads, a_higher_priority_is_served_whole_before_the_next) {
  agents_.clear();
  App low = app("a");
  App high = app("z");
  low.instances = high.instances = 2;
  high.priority = 10;
  low.priority = 20;
  deploy({low, high});
  high.priority = 30;
  deploy({high});
  step(Offers{now_, {{"o", "a1", "a1", {{"cpus", 300}, {"mem", 4'000'000}}, {}}}});
  EXPECT_EQ(where("z") + ", " + where("a"), "1@a1 2@a1, 1@a1");
}

TEST_F(Workloads, capacity_is_held_for_a_preemptor_by_the_next_leader_too) {
  App batch = app("batch");
  App member = app("zk/member");
  batch.priority = member.priority = 10;
  member.labels[ensemble_label] = "zk";
  App web = app("web");
  web.cpus_milli = 200;
  const auto offer = [this](std::int64_t cpus) {
    step(Offers{
        now_,
        {{"o" + std::to_string(cpus), "a1", "a1", {{"cpus", cpus}, {"mem", 4'000'000}}, {}}}});
  };
  const auto preempt = [this](const std::string& victim) {
    step(Preempt{now_, "web", 1, Nomination{"a1", "a1", {launches_[victim].at(0).task_id}}});
  };
  agents_.clear();
  step(SetEnsembles{now_, {"zk"}});
  deploy({batch, member});
  offer(250);
  deploy({web});
  preempt("zk/member");
  EXPECT_EQ(where("zk/member"), "1@a1");
  preempt("batch");
  fail_over();
  offer(150);
  EXPECT_EQ(where("batch"), "");
  EXPECT_EQ(health("batch").cause.message, "batch.1 was preempted by web");
  EXPECT_EQ(core_.apps().at("batch").status.restarts, 0U);
  offer(300);
  EXPECT_EQ(where("web") + ", " + where("batch"), "1@a1, 1@a1");
  EXPECT_TRUE(core_.nominees().empty());
}

TEST_F(Workloads, a_colocated_victim_does_not_take_its_group_away_from_the_preemptor) {
  App low = app("pair/low");
  App high = app("pair/high");
  low.colocated = high.colocated = true;
  low.priority = 10;
  deploy({low});
  pass(1);
  agents_.erase("a1");  // it is full
  deploy({high});
  step(
      Preempt{now_, "pair/high", 1, Nomination{"a1", "a1", {launches_["pair/low"].at(0).task_id}}});
  pass(5);
  EXPECT_EQ(where("pair/low") + where("pair/high"), "");
  join("a1");
  pass(1);
  EXPECT_EQ(where("pair/low") + ", " + where("pair/high"), "1@a1, 1@a1");
}

TEST_F(Workloads, a_task_that_ended_before_a_failover_does_not_split_its_group) {
  App first = app("pair/a");
  App second = app("pair/b");
  first.colocated = second.colocated = true;
  Apps recorded;
  const auto record = [&](const App& one, const std::string& agent, std::int64_t staged_ms) {
    recorded[one.name].app = one;
    Instance& instance = recorded[one.name].instances[1];
    instance.task_id = one.name;
    instance.agent_id = agent;
    instance.version = one.version;
    instance.phase = Phase::launching;
    instance.staged_ms = staged_ms;
  };
  record(first, "a1", 1000);
  record(second, "a2", 2000);
  EXPECT_EQ(agent_of_group(recorded, "pair").agent_id, "a2");
  record(first, "a1", 3000);  // by a leader whose clock was ahead
  recorded[second.name].instances[1].phase = Phase::running;
  EXPECT_EQ(agent_of_group(recorded, "pair").agent_id, "a2");
}

TEST_F(Workloads, a_named_volume_that_was_given_up_gets_no_second_writer) {
  agents_.erase("a2");
  agents_.erase("a3");
  App db = app("db");
  db.keeps = Keeps::volumes;
  deploy({db});
  pass(1);
  lose("a1");
  step(Wipe{now_, 1, "db", {1}, 1, std::pair<std::string, std::string>()});
  come_back("a1");
  pass(10);
  EXPECT_EQ(launches_["db"].size(), 2U);
  EXPECT_EQ(most_["db"], 1U);
}

TEST_F(Workloads, a_stop_while_its_agent_is_lost_does_not_give_up_a_named_volume) {
  App db = app("db");
  db.keeps = Keeps::volumes;
  App stopped = db;
  stopped.instances = 0;
  deploy({db});
  pass(1);
  ASSERT_EQ(where("db"), "1@a1");
  lose("a1");
  deploy({stopped});
  deploy({db});
  pass(10);
  EXPECT_EQ(launches_["db"].size(), 1U);

  deploy({stopped});
  come_back("a1");
  // The master reports the tasks of an agent that returns.
  step(Update{now_, launches_["db"].at(0).task_id, "a1", TaskState::running, "", "", "", 1});
  pass(10);
  EXPECT_EQ(where("db"), "");
  deploy({db});
  pass(10);
  EXPECT_EQ(where("db"), "1@a1");
  EXPECT_EQ(most_["db"], 1U);
}

TEST_F(Workloads, reserved_resources_go_to_their_role_alone) {
  Offer& edge = join("edge");
  edge.folder = "public";
  edge.reserved = {{{"cpus", 60}, {"mem", 200'000}}, {{80, 80}}};
  App only = app("only");
  only.accepted_roles = {"public"};
  only.cpus_milli = 50;
  only.ports.emplace_back();
  deploy({only});
  pass(1);
  EXPECT_EQ(where("only"), "1@edge");
  EXPECT_EQ(launches_["only"].at(0).reserved,
            (ReservedShare{"public", {{"cpus", 50}, {"mem", 128'000}}, {80}}));
  only.name = "large";
  only.cpus_milli = 100;
  App mixed = app("mixed");
  mixed.role = "public";
  mixed.constraints = {{"name", Constraint::Operator::is, "edge"}};
  deploy({only, mixed});
  pass(1);
  EXPECT_EQ(health("large").cause.message,
            "large.1 cannot be placed: not enough CPU reserved for the role public");
  EXPECT_EQ(launches_["mixed"].at(0).reserved.scalars.of("cpus"), 60);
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

TEST_F(Workloads, after_a_power_cut_no_app_gets_the_port_that_another_had) {
  agents_.erase("a2");
  agents_.erase("a3");
  for (App one : {app("shop"), app("pay")}) {
    one.ports.emplace_back();
    deploy({one});
    pass(1);
  }
  fail_over();
  reboot("a1");
  pass(10);
  for (const char* name : {"shop", "pay"}) {
    ASSERT_EQ(launches_[name].size(), 2U);
    EXPECT_GT(launches_[name].back().ports.at(0), 31001U);
  }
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
