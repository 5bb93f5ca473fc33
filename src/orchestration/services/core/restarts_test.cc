#include <fmt/format.h>

#include "orchestration/services/core/workloads_test.h"

namespace synod::services::core {
namespace {

TEST_F(Workloads, a_container_returns_to_its_files_unless_their_agent_is_lost) {
  App web = app("web");
  web.layer = "1-key";
  web.stops_first = true;
  web.instances = 1;
  deploy({web});
  pass(3);
  const std::string first = where("web");
  set_free(agents_[first.substr(2)], "cpus", 1000);  // the others are better now
  reboot(first.substr(2));
  pass(5);
  EXPECT_EQ(where("web"), first);
  for (const std::uint32_t count : {0, 1}) {
    web.instances = count;
    deploy({web});
    pass(5);
    EXPECT_TRUE(outcome("web").starts_with("succeeded"));
    fail_over();
  }
  EXPECT_EQ(where("web"), first);
  lose(first.substr(2));
  pass(1);
  EXPECT_EQ(launches_["web"].size(), 4U);
}

TEST_F(Workloads, a_container_that_cannot_start_moves_unless_it_has_files_there) {
  App web = app("web");
  web.layer = "1-key";
  web.instances = 1;
  unfit_ = {"a1", "a3"};
  deploy({web});
  pass(5);
  EXPECT_EQ(where("web"), "1@a2");
  unfit_ = {"a2"};
  reboot("a2");
  pass(5);
  EXPECT_EQ(where("web"), "");
  unfit_.clear();
  pass(5);
  EXPECT_EQ(where("web"), "1@a2");
}

TEST_F(Workloads, containers_that_were_scaled_away_take_no_surge) {
  for (std::uint32_t before = 2; before <= 5; ++before) {
    for (std::uint32_t after = 1; after < before; ++after) {
      App web = app(fmt::format("web-{}-{}", before, after));
      web.layer = "1-key";
      web.surplus_max_milli = 1;
      for (const std::uint32_t count : {before, after}) {
        web.instances = count;
        deploy({web});
        pass(10);
      }
      web.layer = "2-key";
      web.command = "ok 2";
      most_.clear();
      deploy({web});
      pass(40);
      EXPECT_EQ(outcome(web.name), "succeeded Ready") << web.name;
      EXPECT_EQ(most_[web.name], after + 1) << web.name;
    }
  }
}

TEST_F(Workloads, scaling_down_keeps_the_first_container_however_young) {
  App web = app("web");
  web.layer = "1-key";
  web.instances = 2;
  deploy({web});
  pass(3);
  const std::string first = where("web").substr(0, 4);
  reboot(first.substr(2));
  pass(5);
  web.instances = 1;
  deploy({web});
  pass(10);
  EXPECT_EQ(where("web"), first);
}

TEST_F(Workloads, a_service_waits_only_so_long_for_a_dependency_after_a_reboot) {
  App db = app("db");
  db.constraints = {{"name", Constraint::Operator::is, "a1"}};
  App web = after(app("web"), "db", Condition::healthy);
  web.labels["compose.project"] = "shop";
  deploy({db, web});
  pass(5);
  agents_.erase("a1");
  for (const char* agent : {"a1", "a2", "a3"}) {
    reboot(agent);
  }
  pass(100);
  EXPECT_EQ(where("web"), "");
  pass(30);
  EXPECT_NE(where("web"), "");
}

TEST_F(Workloads, a_container_restarts_whatever_has_become_of_its_dependency) {
  App db = app("db");
  App web = after(app("web"), "db", Condition::healthy);
  web.layer = "1-key";
  web.instances = 1;
  deploy({db, web});
  pass(5);
  db.command = "exit 1";
  db.restart = RestartPolicy::never;
  deploy({db});
  pass(30);
  ASSERT_EQ(launches_["web"].size(), 1U);
  deploy({}, {"web"});
  pass(10);
  EXPECT_EQ(launches_["web"].size(), 2U) << outcome("web");
}

TEST_F(Workloads, a_container_returns_to_its_files_after_a_long_wait_for_a_dependency) {
  App db = app("db");
  db.constraints = {{"name", Constraint::Operator::is, "a1"}};
  App web = after(app("web"), "db", Condition::healthy);
  web.labels["compose.project"] = "shop";
  web.layer = "1-key";
  web.instances = 1;
  deploy({db, web});
  pass(5);
  const std::string first = where("web");
  ASSERT_NE(first.substr(2), "a1");
  set_free(agents_[first.substr(2)], "cpus", 1000);  // the others are better now
  const Offer slow = agents_.extract("a1").mapped();
  for (const char* agent : {"a1", "a2", "a3"}) {
    reboot(agent);
  }
  pass(30);
  ASSERT_EQ(where("web"), "");
  agents_["a1"] = slow;
  pass(10);
  EXPECT_EQ(where("web"), first);
}

TEST_F(Workloads, scaling_ties_and_releases_a_writer_of_host_paths_without_a_restart) {
  App db = app("db");
  db.labels["compose.project"] = "shop";
  for (const std::uint32_t count : {1, 2, 1}) {
    db.instances = count;
    db.keeps = count == 1 ? Keeps::volumes : Keeps::folders;
    deploy({db});
    pass(10);
    EXPECT_TRUE(outcome("db").starts_with("succeeded"));
  }
  EXPECT_EQ(launches_["db"].size(), 2U);
  lose(where("db").substr(2));
  pass(60);
  EXPECT_EQ(launches_["db"].size(), 2U);
}

TEST_F(Workloads, a_replica_on_a_lost_node_holds_no_update_of_the_others) {
  App web = app("web");
  web.labels["compose.project"] = "shop";
  web.keeps = Keeps::volumes;
  web.instances = 3;
  deploy({web});
  pass(10);
  lose("a2");
  pass(5);
  web.command = "ok 2";
  deploy({web});
  for (int second = 0; second < 60; ++second) {
    pass(1);
    EXPECT_NE(where("web"), "");
  }
  EXPECT_EQ(launches_["web"].size(), 5U);
  EXPECT_TRUE(outcome("web").starts_with("succeeded")) << outcome("web");
  come_back("a2");
  reboot("a2");
  pass(60);
  EXPECT_EQ(launches_["web"].size(), 6U);
}

TEST_F(Workloads, a_lost_dependency_holds_an_update_only_if_it_must_be_healthy) {
  App db = app("db");
  db.labels["compose.project"] = "shop";
  db.keeps = Keeps::volumes;
  db.constraints = {{"name", Constraint::Operator::is, "a1"}};
  App web = after(app("web"), "db", Condition::started);
  App api = after(app("api"), "db", Condition::healthy);
  web.constraints = api.constraints = {{"name", Constraint::Operator::is, "a2"}};
  deploy({db, web, api});
  pass(10);
  lose("a1");
  pass(5);
  web.command = api.command = "ok 2";
  deploy({db, web, api});
  pass(30);
  EXPECT_EQ(launches_["web"].size(), 2U) << outcome("web");
  EXPECT_EQ(launches_["api"].size(), 1U);
}

}  // namespace
}  // namespace synod::services::core
