#include "orchestration/services/core/eviction/drain.h"
#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/core/workloads_test.h"

namespace synod::services::core {
namespace {

class Evictions : public Workloads {
 protected:
  void start(App made, std::uint32_t minimum) {
    made.instances = 3;
    made.min_available = minimum;
    deploy({made});
    pass(10);
  }
  void leave(const std::string& agent, Leave::Mode mode) {
    agents_.erase(agent);
    step(Leave{now_, 1, agent, mode});
    pass(10);
  }
};

TEST_F(Evictions, a_second_drain_waits_until_the_first_node_is_back) {
  App db = app("db");
  db.keeps = Keeps::volumes;
  start(db, 2);
  EXPECT_NE(why_not_evict(core_, core_.apps().at("db"), {1, 2}), "");
  leave("a1", Leave::Mode::evict);
  fail_over();
  leave("a2", Leave::Mode::evict);
  EXPECT_TRUE(guarded_apps_on(core_, "a1").empty());
  EXPECT_EQ(guarded_apps_on(core_, "a2").at(0).why,
            "db would fall below its minAvailable of 2 (2 of 3 ready)");
  join("a1");
  pass(10);
  leave("a2", Leave::Mode::evict);
  EXPECT_EQ(where("db"), "1@a1 3@a3");
  EXPECT_EQ(fewest_, 2U);
}

TEST_F(Evictions, what_an_app_cannot_spare_is_replaced_first) {
  App web = app("web");
  web.serving_min_milli = web.surplus_max_milli = 0;
  start(web, 3);
  leave("a1", Leave::Mode::evict);
  EXPECT_FALSE(core_.apps().at("web").tasks_on.contains("a1"));
  EXPECT_EQ(fewest_, 3U);
}

TEST_F(Evictions, a_replacement_on_the_same_node_stays_once_its_predecessor_is_evicted) {
  agents_ = {{"a1", agents_.at("a1")}};
  start(app("web"), 3);
  leave("a1", Leave::Mode::evict);
  join("a1");
  pass(1);
  leave("a1", Leave::Mode::evict);
  EXPECT_EQ(fewest_, 3U);
}

TEST_F(Evictions, only_force_goes_below_the_minimum) {
  start(stable(), 3);
  leave("a1", Leave::Mode::move);
  EXPECT_TRUE(core_.apps().at("zk").tasks_on.contains("a1"));
  leave("a1", Leave::Mode::force);
  EXPECT_FALSE(core_.apps().at("zk").tasks_on.contains("a1"));
}

TEST_F(Evictions, an_update_keeps_the_minimum_but_is_never_stuck) {
  App zk = stable();
  zk.serving_min_milli = 0;
  start(zk, 3);
  zk.command = "ok2";
  start(zk, 3);
  EXPECT_EQ(launches_["zk"].size(), 6U);
  EXPECT_EQ(fewest_, 2U);
}

TEST_F(Evictions, a_drained_run_starts_again_if_it_may_and_uses_up_no_retry) {
  agents_ = {{"a1", agents_.at("a1")}};
  std::vector<App> runs = {once("plain", "ok"), once("asks", "ok"), once("retries", "ok")};
  runs[1].requeues = true;
  runs[2].restart = RestartPolicy::on_failure;
  deploy(runs);
  pass(5);
  EXPECT_EQ(runs_on(core_, "a1").size(), 3U);
  join("a2");
  drain("a1");
  pass(5);
  EXPECT_EQ(where("plain") + "," + where("asks") + "," + where("retries"), ",1@a2,1@a2");
  EXPECT_EQ(core_.apps().at("retries").instances.at(1).restarts, 0U);
}

TEST_F(Evictions, shared_texts_name_no_app_of_another_namespace) {
  EXPECT_EQ(preemption_text(app("shop/a/batch"), "shop/web"), "preempted by shop/web");
  for (const char* other : {"pay/web", "pay.report", "web"}) {
    EXPECT_EQ(preemption_text(app("shop/batch"), other),
              "preempted by an app of another namespace");
  }
}

}  // namespace
}  // namespace synod::services::core
