// An update stops an instance only if its replacement can start.
#include <gtest/gtest.h>

#include "orchestration/services/forecast/cluster_test.h"

namespace synod::services::forecast {
namespace {

App stopping_first(App app) {
  app.serving_min_milli = app.surplus_max_milli = 0;
  return app;
}

TEST_F(Forecasts, an_update_passes_over_the_instance_of_a_cordoned_node) {
  lead_with_checks();
  join_three();
  App db = with_named_volume(service("db", 3));
  deploy({db});
  db.command = "next";
  deploy({db});
  check_for(40, "a1");
  EXPECT_EQ(progress("db"), "2 of 3 Unschedulable");
  check_for(20);
  EXPECT_EQ(progress("db"), "3 of 3 Ready");
}

TEST_F(Forecasts, two_updates_do_not_count_on_the_same_room) {
  lead_with_checks();
  join("a1");
  deploy({with_named_volume(service("a", 1, 500)), with_named_volume(service("b", 1, 500))});
  deploy({with_named_volume(service("a", 1, 1400)), with_named_volume(service("b", 1, 1400))});
  check_for(20);
  EXPECT_EQ(progress("a"), "1 of 1 Ready");
  EXPECT_EQ(progress("b"), "0 of 1 Unschedulable");
}

TEST_F(Forecasts, an_app_that_waits_does_not_take_the_room_of_an_update) {
  join("a1");
  App db = with_named_volume(service("db", 1, 1500));
  deploy({db});
  deploy({service("batch", 1, 1500)});
  db.command = "next";
  deploy({db});
  EXPECT_EQ(progress("db"), "1 of 1 Ready");
}

TEST_F(Forecasts, an_app_that_is_not_tied_keeps_its_room_too) {
  lead_with_checks();
  join("a1");
  App web = stopping_first(service("web", 1, 1500));
  deploy({web});
  deploy({service("batch", 1, 1500)});
  web.command = "next";
  deploy({web});
  check_for(20);
  EXPECT_EQ(progress("web"), "1 of 1 Ready");
}

TEST_F(Forecasts, a_container_that_keeps_its_room_returns_to_its_files) {
  lead_with_checks();
  join("a1");
  App web = stopping_first(service("web", 1));
  web.layer = "one";
  deploy({web, service("batch", 1, 1500), service("large", 1, 9000)});
  join("a2");
  web.command = "next";
  deploy({web});
  check_for(20);
  EXPECT_EQ(progress("web"), "1 of 1 Ready");
  EXPECT_EQ(spread("web"), (Counts{{"a1", 1}}));
}

TEST_F(Forecasts, a_larger_replacement_whose_node_fills_during_the_stop_starts_once_there_is_room) {
  lead_with_checks();
  join("a1");
  deploy({with_named_volume(service("db", 1, 500))});
  slow_kills_.emplace();
  deploy({with_named_volume(service("db", 1, 1500))});
  check_for(2);
  deploy({service("batch", 1, 1000)});
  end_slow_kills();
  check_for(20);
  EXPECT_EQ(census_of(core_.apps().at("db")).ready, 0U);
  deploy({service("batch", 0, 1000)});
  check_for(20);
  EXPECT_EQ(progress("db"), "1 of 1 Ready");
}

TEST_F(Forecasts, an_update_waits_for_a_port_unless_its_holder_changes_too) {
  const auto on_port = [](const std::string& name, std::uint32_t port) {
    App app = with_named_volume(service(name, 1));
    app.bridged = true;
    app.ports = {{0, "tcp", "", {}, 80, port, true}};
    return app;
  };
  lead_with_checks();
  join("a1");
  deploy({on_port("a", 80), on_port("b", 81)});
  deploy({on_port("a", 81)});
  check_for(20);
  EXPECT_EQ(progress("a"), "0 of 1 Unschedulable");
  deploy({on_port("b", 80)});
  check_for(20);
  EXPECT_EQ(progress("a"), "1 of 1 Ready");
  EXPECT_EQ(progress("b"), "1 of 1 Ready");
}

TEST_F(Forecasts, an_update_that_cannot_begin_has_a_deadline) {
  lead_with_checks();
  join("a1");
  App db = with_named_volume(service("db", 1));
  db.progress_deadline = Duration::seconds(30);
  db.auto_revert = true;
  deploy({db});
  db.cpus_milli = 9000;
  deploy({db});
  check_for(40);
  EXPECT_NE(core_.apps().at("db").status.deployments.at(1).state, core::DeploymentState::running);
  EXPECT_EQ(fewest_, SIZE_MAX);
}

}  // namespace
}  // namespace synod::services::forecast
