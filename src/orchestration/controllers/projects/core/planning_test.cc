#include <gtest/gtest.h>

#include "orchestration/compose/project_for_tests.h"
#include "orchestration/controllers/projects/core/planning_json.h"

namespace synod::projects {
namespace {

TEST(ProjectPlanning, the_server_gets_what_decides_the_plan_and_no_password) {
  ClusterState state;
  state.cluster = *json::parse(R"({"agents": [
      {"id": "1", "hostname": "h1", "address": "10.0.0.1:5051", "state": "active"},
      {"id": "2", "hostname": "h2", "address": "10.0.0.2:5051", "state": "active"}]})");
  for (const std::string keys :
       {"build: {args: [A=hidden]}", "volumes: ['./d:/d']", "volumes: ['v:/v'], scale: 2",
        "volumes: ['share:/v']", "network_mode: 'service:b'", "ports: ['10.0.0.2:80:80']",
        "deploy: {placement: {constraints: [node.hostname == h2]}}"}) {
    const auto file =
        compose::TestProject("services: {b: {image: x, environment: [A=hidden]}, a: {image: x, " +
                             keys +
                             "}}\nvolumes: {v: , share: {driver_opts: "
                             "{type: cifs, device: //h/s, o: password=hidden}}}")
            .load();
    ASSERT_TRUE(file) << file.error().message;
    for (const bool is_stack : {false, true}) {
      const PlanRequest request{"/shop/p", *file, is_stack, false, false, {"10.0.0.2"}};
      const std::string sent = json::to_string(to_json(request));
      EXPECT_EQ(sent.find("hidden"), std::string::npos);
      const auto plan =
          plan_from(to_json(plan_placement(*plan_request_from(*json::parse(sent)), state)));
      ASSERT_TRUE(plan) << plan.error().message;
      EXPECT_EQ(json::to_string(to_json(plan)),
                json::to_string(to_json(plan_placement(request, state))));
    }
  }
}

TEST(ProjectPlanning, a_missing_external_volume_keeps_only_its_users_from_starting) {
  ClusterState state;
  state.cluster = *json::parse(
      R"({"agents": [{"id": "1", "hostname": "h1", "address": "10.0.0.1:5051", "state": "active"}]})");
  const auto file = compose::TestProject(
                        "services: {a: {image: x, volumes: ['v:/v']}, b: {image: x}}\n"
                        "volumes: {v: {external: true, name: old}}")
                        .load();
  const auto obstacles = [&] { return plan_placement({"/p", *file}, state).value().obstacles; };
  for (const bool sees_all : {false, true}) {
    state.volumes = json::Value::object({{"sees_all", sees_all}});
    ASSERT_EQ(obstacles().size(), 1U);
    EXPECT_TRUE(obstacles().at("a").contains("the external volume v was not found"));
  }
  // Its agent may be away.
  state.apps = {compose::translate(*file, compose::MemoryFiles(), {"/p"})->apps.front().app};
  EXPECT_TRUE(obstacles().empty());
  state.apps.clear();
  state.volumes = *json::parse(
      R"({"volumes": [{"agent_id": "1", "name": "old", "type": "named", "path": "/w/old"}]})");
  EXPECT_TRUE(obstacles().empty());
}

TEST(ProjectPlanning, OnlyABoundedCallerIsLimitedTo200Services) {
  json::Value services = json::Value::object();
  for (int i = 0; i <= 200; ++i) {
    services.set("s" + std::to_string(i), json::Value::object());
  }
  const auto request =
      json::Value::object({{"name", "p"},
                           {"group", "/p"},
                           {"directory", "/p"},
                           {"model", json::Value::object().set("services", services)}});
  EXPECT_EQ(plan_request_from(request).error().code, ErrorCode::too_large);
  EXPECT_TRUE(plan_request_from(request, false));
}

TEST(ProjectPlanning, a_cycle_of_shared_networks_is_rejected) {
  const auto request = plan_request_from(*json::parse(R"({"name": "p", "group": "/p",
      "directory": "/p", "model": {"services": {"a": {"network_mode": "service:a"}}}})"));
  EXPECT_EQ(request.error().message, "services share their networks in a cycle");
}

}  // namespace
}  // namespace synod::projects
