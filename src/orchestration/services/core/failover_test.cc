// Leases, replacement with empty volumes, and the choice of a primary.
#include "orchestration/services/core/failover/primary.h"
#include "orchestration/services/core/workloads_test.h"

namespace synod::services::core {
namespace {

class Failover : public Workloads {
 protected:
  Failover() { tells_lease_ages_ = true; }

  void deploy_replicas(std::uint32_t count) {
    App db = stable();
    db.instances = count;
    db.keeps = Keeps::volumes;
    db.volumes.resize(1);
    db.constraints = {{"name", operator_from("UNIQUE").value_or(Constraint().op), ""}};
    db.stops_after = Duration::seconds(60);
    db.replaces_lost_after = Duration::seconds(30);
    for (std::uint32_t i = 1; i <= count; ++i) {
      join("a" + std::to_string(i)).may_reserve = true;
    }
    deploy({db});
    pass(2);
    ASSERT_EQ(launches_["zk"].size(), count);
  }
  const Instance& member(std::uint32_t index, const std::string& name = "zk") const {
    return core_.apps().at(name).instances.at(index);
  }
  long replaced() const {
    return std::ranges::count_if(core_.apps().at("zk").instances,
                                 [](const auto& one) { return one.second.generation != 0; });
  }
  void claim(std::uint32_t index, std::int64_t since_ms) {
    Update update{now_, member(index).task_id, member(index).agent_id, TaskState::running, "u", "",
                  ""};
    update.primary_since_ms = since_ms;
    step(update);
  }
};

TEST_F(Failover, a_task_keeps_the_lease_that_it_was_launched_with) {
  App db = app("db");
  db.stops_after = Duration::seconds(60);
  deploy({db});
  pass(1);
  lose("a1");
  db.stops_after = Duration::seconds(15);
  deploy({db});
  pass(30);
  fail_over();
  pass(34);
  EXPECT_EQ(launches_["db"].size(), 1U);
  pass(2);
  EXPECT_EQ(launches_["db"].size(), 2U);
}

TEST_F(Failover, a_run_without_a_lease_is_in_doubt_until_its_node_is_removed) {
  App run = app("job.bill-1");
  run.restart = RestartPolicy::never;
  run.forbids_overlap = true;
  deploy({run});
  pass(1);
  lose("a1");
  pass(100);
  ASSERT_TRUE(is_in_doubt(run, member(1, run.name)));
  Update gone{now_, member(1, run.name).lost_task, "a1", TaskState::lost, "", "", "master"};
  gone.unknown = true;
  step(gone);
  EXPECT_EQ(member(1, run.name).phase, Phase::failed);
  EXPECT_EQ(launches_[run.name].size(), 1U);
}

TEST_F(Failover, replicas_are_replaced_one_at_a_time_after_their_leases) {
  deploy_replicas(5);
  lose("a1");
  lose("a2");
  pass(64);
  EXPECT_EQ(replaced(), 0);
  pass(2);
  fail_over();
  pass(60);
  EXPECT_EQ(replaced(), 1) << "the first has no node yet";
  join("a6").may_reserve = true;
  join("a7").may_reserve = true;
  pass(10);
  EXPECT_EQ(state("zk"), "Healthy Ready");
  EXPECT_TRUE(member(1).wiped.empty() && member(2).wiped.empty());
}

TEST_F(Failover, nothing_is_replaced_without_a_majority_of_the_others) {
  deploy_replicas(3);
  lose("a1");
  lose("a2");
  pass(200);
  EXPECT_EQ(replaced(), 0);
  come_back("a2");
  pass(10);
  EXPECT_EQ(replaced(), 1);
}

TEST_F(Failover, the_later_primary_wins_whatever_its_clock_says) {
  App db = stable();
  db.primary_check = "check";
  deploy({db});
  pass(2);
  claim(1, 9000);
  claim(2, 0);
  EXPECT_EQ(state("zk"), "Healthy Ready");
  lose("a1");
  claim(2, 5000);
  come_back("a1");
  pass(2);
  claim(1, 9000);
  EXPECT_EQ(primary_of(core_.apps().at("zk")), &member(2));
  EXPECT_EQ(state("zk"), "Degraded MultiplePrimaries");
}

TEST_F(Failover, an_update_keeps_the_primary_while_no_replica_could_follow) {
  App db = app("zk");
  db.instances = 3;
  db.health_checks = db.primary_check = "check";
  db.serving_min_milli = db.surplus_max_milli = 0;
  deploy({db});
  pass(2);
  claim(1, 9000);
  const std::string primary = member(1).task_id;
  db.command = "sick";
  deploy({db});
  pass(30);
  EXPECT_EQ(member(1).task_id, primary);
  db.command = "ok again";
  deploy({db});
  pass(30);
  EXPECT_NE(member(1).task_id, primary);
}

TEST_F(Failover, a_new_leader_keeps_the_primary_until_it_is_reported_or_outranked) {
  App db = stable();
  db.primary_check = "check";
  deploy({db});
  pass(2);
  claim(2, 5000);
  claim(1, 9000);
  const Routed before = route_to_primary(core_.apps().at("zk"), {});
  ASSERT_EQ(before.task_id, member(1).task_id);
  elect();
  ASSERT_EQ(member(1).phase, Phase::launching);
  claim(2, 5000);
  EXPECT_EQ(route_to_primary(core_.apps().at("zk"), before).task_id, member(1).task_id);
  claim(2, 9500);
  EXPECT_EQ(route_to_primary(core_.apps().at("zk"), before).task_id, member(2).task_id);
}

}  // namespace
}  // namespace synod::services::core
