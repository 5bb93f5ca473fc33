#include "orchestration/services/spec/workload.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "orchestration/services/spec/pods.h"

namespace synod::services {
namespace {

Result<core::App> workload_of(const std::string& fields) {
  return app_from_json(*json::parse(R"({"id": "/shop/a", "cmd": "x", )" + fields + "}"));
}

std::string mappings(const std::string& list) {
  return R"("container": {"docker": {"image": "a", "network": "BRIDGE"}, "portMappings": [)" +
         list + "]}";
}

std::string disk_volume(const std::string& persistent) {
  return R"("container": {"volumes": [{"containerPath": "d", "persistent": {"size": 9, )" +
         persistent + "}}]}";
}

TEST(Workload, what_is_written_is_read_back) {
  for (
      const std::string& fields : std::vector<std::string>{
          R"("mode": "global", "constraints": [["rack", "IS", "a"]])",
          R"("restart": {"policy": "on-failure", "maxAttempts": 3})",
          R"("restart": {"policy": "never", "runToCompletion": false})",
          R"("restart": {"maxAttempts": 1})",
          R"("dependencies": ["b", {"id": "c", "condition": "completed"}, {"id": "/d"}])",
          R"("stableIdentity": true, "colocate": true, "upgradeStrategy": {"order": "stop-first"})",
          R"("portDefinitions": [{"port": 9100, "publish": true}])",
          R"("role": "slave_public", "acceptedResourceRoles": ["slave_public"])",
          mappings(R"({"hostPort": 53, "publish": true, "hostIp": "127.0.0.1"},
                       {"hostPort": 53, "publish": true, "protocol": "udp"},
                       {"servicePort": 80, "publish": true})"),
          disk_volume(
              R"("type": "mount", "maxSize": 10, "constraints": [["path", "LIKE", "/m.*"]])"),
      }) {
    const auto app = workload_of(fields);
    ASSERT_TRUE(app) << fields << ": " << app.error().message;
    Faults faults;
    const core::App again = restored_from(new_app(), app_to_json(*app), &faults);
    EXPECT_EQ(in_words(faults), "") << fields;
    EXPECT_EQ(app_to_json(again), app_to_json(*app)) << fields;
    EXPECT_TRUE(again.ports == app->ports && again.volumes == app->volumes &&
                again.conditions == app->conditions)
        << fields;
    EXPECT_NE(app_to_json(*app), app_to_json(*workload_of(R"("mem": 128)"))) << fields;
  }
}

TEST(Workload, other_apps_show_none_of_the_fields) {
  const std::string text = json::to_string(app_to_json(*workload_of(R"("dependencies": ["b"])")));
  for (const char* field :
       {"global", "restart", "stableIdentity", "colocate", "publish", "order", "condition"}) {
    EXPECT_THAT(text, testing::Not(testing::HasSubstr(field)));
  }
}

TEST(Workload, it_runs_to_completion_unless_it_has_checks) {
  const core::App once = *workload_of(R"("restart": {"policy": "on-failure", "maxAttempts": 3})");
  EXPECT_TRUE(once.completes);
  EXPECT_EQ(once.restarts_max, 2U);
  EXPECT_FALSE(workload_of(R"("restart": {"policy": "never"}, "healthChecks": [{}])")->completes);
  EXPECT_FALSE(workload_of(R"("restartPolicy": "never")")->completes);
}

TEST(Workload, a_global_app_is_not_scaled_but_may_be_sent_back) {
  const core::App app = *workload_of(R"("mode": "global")");
  Faults faults;
  changed_by(app, app_to_json(app).set("version", "2026-01-01T00:00:00.000Z"), "", &faults);
  EXPECT_EQ(in_words(faults), "");
  changed_by(app, *json::parse(R"({"instances": 0})"), "", &faults);
  EXPECT_THAT(in_words(faults), testing::StartsWith("instances cannot be set: a global app"));
}

TEST(Workload, only_roles_that_are_named_reach_reservations) {
  const std::pair<const char*, const char*> cases[] = {
      {R"("role": "shop")", ""},
      {R"("acceptedResourceRoles": ["*", "other"])", ""},
      {R"("role": "public", "acceptedResourceRoles": ["*"])", ""},
      {R"("role": "public")", "public"},
      {R"("acceptedResourceRoles": ["public"])", "public"},
      {R"("acceptedResourceRoles": ["*", "shop"])", "shop"},
  };
  for (const auto& [fields, role] : cases) {
    EXPECT_EQ(core::reserved_role(*workload_of(fields)), role) << fields;
  }
}

TEST(Workload, a_pod_keeps_its_roles) {
  for (const char* fields :
       {R"("role": "public")",
        R"("scheduling": {"placement": {"acceptedResourceRoles": ["public"]}})"}) {
    Faults faults;
    const std::string text =
        R"({"id": "/p", "containers": [{"name": "c", "resources": {"cpus": 1, "mem": 32},
        "exec": {"command": {"shell": "x"}}}], )" +
        std::string(fields) + "}";
    const core::App pod = pod_from_json(*json::parse(text), PodFrom::record, &faults);
    const core::App again = pod_from_json(pod_to_json(pod), PodFrom::record, &faults);
    EXPECT_EQ(in_words(faults), "");
    EXPECT_EQ(core::reserved_role(again), "public") << fields;
    EXPECT_EQ(core::uses_unreserved(again), core::uses_unreserved(pod)) << fields;
  }
}

TEST(Workload, what_cannot_work_is_named) {
  const std::pair<std::string, const char*> cases[] = {
      {R"("mode": "daemon")", "mode must be"},
      {R"("mode": "global", "instances": 2)", "instances cannot"},
      {R"("mode": "global", "constraints": [["hostname", "UNIQUE"]])",
       "constraints(0) of a global"},
      {R"("mode": "global", "colocate": true)", "colocate cannot"},
      {R"("restart": "always")", "restart must be an object"},
      {R"("restart": {"policy": "no"})", "restart.policy must"},
      {R"("restart": {"policy": "never", "maxAttempts": 2})", "restart.maxAttempts must be 1"},
      {R"("restart": {"maxAttempts": 0})", "restart.maxAttempts must"},
      {R"("restart": {"max_attempts": 2})", "restart.max_attempts is not a known"},
      {R"("restart": {"runToCompletion": true})", "restart.runToCompletion needs"},
      {R"("restart": {"policy": "never"}, "restartPolicy": "always")", "restart contradicts"},
      {R"("restart": {"policy": "never"}, "upgradeStrategy": {"autoRevert": true})",
       "upgradeStrategy.autoRevert would"},
      {R"("dependencies": [{"id": "b", "condition": "up"}])", "dependencies(0).condition must"},
      {R"("dependencies": [{"condition": "started"}])", "dependencies(0).id"},
      {R"("dependencies": [7])", "dependencies(0) error"},
      {R"("stableIdentity": "yes")", "stableIdentity error"},
      {R"("stableIdentity": true, "upgradeStrategy": {"canary": {"weight": 10}})",
       "upgradeStrategy.canary cannot"},
      {R"("upgradeStrategy": {"order": "any"})", "upgradeStrategy.order must"},
      {R"("portDefinitions": [{"publish": true}])", "portDefinitions(0).publish needs"},
      {R"("portDefinitions": [{"port": 1, "hostIp": "127.0.0.1"}])", "portDefinitions(0).hostIp"},
      {mappings(R"({"hostPort": 1, "hostIp": "127.0.0.1"})"),
       "container.portMappings(0).hostIp needs"},
      {mappings(R"({"hostPort": 1, "publish": true, "hostIp": "127.0.0.256"})"),
       "container.portMappings(0).hostIp must"},
      {mappings(R"({"hostPort": 1, "publish": true, "hostIp": "::1"})"),
       "container.portMappings(0).hostIp must"},
      {mappings(
           R"({"hostPort": 1, "publish": true}, {"hostPort": 1, "publish": true, "hostIp": "10.0.0.1"})"),
       "container.portMappings Ports"},
      {R"("role": "synod")", "role must not"},
      {R"("role": "a b")", "role is not valid"},
      {R"("acceptedResourceRoles": [""])", "acceptedResourceRoles is not valid"},
      {R"("role": "a", "acceptedResourceRoles": ["b"])", "acceptedResourceRoles may name"},
      {R"("role": "a", )" + disk_volume(R"("type": "root")"), "role cannot be combined"},
      {disk_volume(R"("maxSize": 10)"), "container.volumes(0).persistent.maxSize needs"},
      {disk_volume(R"("type": "mount", "maxSize": 8)"),
       "container.volumes(0).persistent.maxSize must"},
      {disk_volume(R"("type": "path", "constraints": [["path", "LIKE", "("]])"),
       "container.volumes have"},
  };
  for (const auto& [fields, start] : cases) {
    const auto app = workload_of(fields);
    EXPECT_THAT(app ? "accepted" : app.error().message, testing::StartsWith(start)) << fields;
  }
}

}  // namespace
}  // namespace synod::services
