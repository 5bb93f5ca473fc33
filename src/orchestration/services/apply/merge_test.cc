#include "orchestration/services/apply/merge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "orchestration/services/apply/fields.h"
#include "orchestration/services/apply/prune.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/spec/app_parts.h"

namespace synod::services {
namespace {

using Json = json::Value;
using testing::ElementsAre;

Json json_of(const std::string& text) { return *json::parse(text); }

core::App after(const core::App* current, const Json& file, const std::string& canary = "") {
  Faults faults;
  core::App app = applied_app(file, {current, false, canary, 1000}, &faults);
  EXPECT_EQ(in_words(faults), "") << json::to_string(file);
  return app;
}

Json web_with(const std::string& fields) {
  return json_of(R"({"id": "/shop/web", "cmd": "serve")" + (fields.empty() ? "" : ", " + fields) +
                 "}");
}

Json app_schema() {
  std::stringstream text;
  text << std::ifstream("docs/schema/app.json").rdbuf();
  return json_of(text.str());
}

TEST(Merge, an_omitted_field_returns_to_its_default) {
  const std::string image = R"("container": {"docker": {"image": "nginx"})";
  const std::vector<std::string> all = {
      R"("disk": 10, "resourceLimits": {"cpus": 4})",
      R"("env": {"A": "1", "B": {"secret": "s"}}, "secrets": {"s": {"source": "shop/s"}})",
      R"("labels": {"ingress": "a.example.com", "discovery.drain": "9s"}, "user": "www")",
      R"("constraints": [["hostname", "UNIQUE"]], "dependencies": [{"id": "/db", "condition": "started"}])",
      R"("healthChecks": [{"path": "/"}], "portDefinitions": [{"name": "http-api"}, {}], "readinessChecks": [{}])",
      R"("ports": [8000], "requirePorts": true)",
      R"("portDefinitions": [])",
      R"("minAvailable": 2)",
      R"("uris": ["http://a/b"])",
      R"("fetch": [{"uri": "http://a/b"}])",
      R"("files": [{"path": "a", "content": "b"}], "stopSignal": "SIGQUIT", "initSteps": [{"name": "i", "cmd": "true"}])",
      R"("restart": {"policy": "on-failure", "maxAttempts": 3})",
      R"("restartPolicy": "never", "restartsMax": 2)",
      R"("backoffSeconds": 9, "backoffFactor": 2, "maxLaunchDelaySeconds": 20, "taskKillGracePeriodSeconds": 7)",
      R"("killSelection": "OLDEST_FIRST", "priority": 0, "rebalance": false, "colocate": true, "stableIdentity": true)",
      R"("unreachableStrategy": {"inactiveAfterSeconds": 60, "stopAfterSeconds": 20})",
      R"("role": "shop", "acceptedResourceRoles": ["shop"])",
      R"("upgradeStrategy": {"minimumHealthCapacity": 0, "maximumOverCapacity": 0, "autoRevert": true,
          "canary": {"weight": 5, "seconds": 9}, "progressDeadlineSeconds": 90, "minHealthySeconds": 3})",
      R"("upgradeStrategy": {"order": "stop-first"})",
      image + "}",
      image +
          R"(, "portMappings": [{"containerPort": 80}]}, "networks": [{"mode": "container/bridge"}])",
      image + R"(}, "networks": [{"mode": "container", "name": "n"}])",
      R"("container": {"docker": {"image": "nginx", "network": "BRIDGE"}})",
      R"("secrets": {"s": {"source": "shop/s"}}, "container": {"volumes": [{"containerPath": "s", "secret": "s"}]})"};
  for (const std::string& fields : all) {
    const core::App full = after(nullptr, web_with(fields));
    core::App fresh = after(nullptr, web_with(""));
    EXPECT_EQ(app_to_json(after(&full, web_with(fields))), app_to_json(full)) << fields;
    const core::App merged = after(&full, web_with(""));
    fresh.apply_set = merged.apply_set;
    EXPECT_TRUE(merged == fresh) << fields << "\n" << json::to_string(app_to_json(merged));
  }
}

TEST(Merge, each_field_of_the_schema_can_be_owned) {
  const Json schema = app_schema();
  ASSERT_GT(schema["properties"].members().size(), 30U);
  for (const auto& [name, field] : schema["properties"].members()) {
    const bool is_exempt = name == "instances" || name == "upgradeStrategy" ||
                           name == "residency" || name == "tty" || is_told_only(name);
    if (!is_exempt) {
      EXPECT_THAT(fields_set_by(Json::object({{name, "x"}})), testing::Contains(name));
    }
  }
}

TEST(Merge, what_was_set_in_other_ways_stays_and_is_named) {
  core::App app = after(nullptr, web_with(R"("instances": 2, "labels": {"a": "b"})"));
  app.instances = 5;
  app.env = {{"DEBUG", "1"}};
  app.auto_revert = true;
  app.ports.front().number = 10'000;
  const core::App merged = after(&app, web_with(""));
  EXPECT_TRUE(merged.labels.empty());
  EXPECT_EQ(merged.ports.front().number, 10'000U);
  EXPECT_THAT(kept_fields(merged, web_with("")),
              ElementsAre("instances", "env", "upgradeStrategy.autoRevert"));
}

TEST(Merge, a_partial_file_removes_nothing_and_owns_nothing) {
  const core::App app = after(nullptr, web_with(R"("labels": {"a": "b"}, "applySet": "mine")"));
  const core::App merged =
      after(&app, json_of(R"({"id": "/shop/web", "mem": 9, "applySet": "other"})"));
  EXPECT_EQ(merged.labels, app.labels);
  EXPECT_EQ(merged.apply_set.name, "mine");
  EXPECT_EQ(after(&merged, web_with("")).mem_milli, 9000);
}

TEST(Merge, a_new_command_alone_changes_nothing_else_in_an_app_with_resources) {
  const core::App app = after(nullptr, web_with(R"("cpus": 2, "mem": 64, "labels": {"a": "b"})"));
  const core::App patched = after(&app, json_of(R"({"id": "/shop/web", "cmd": "serve 2"})"));
  EXPECT_EQ(patched.command, "serve 2");
  EXPECT_EQ(patched.labels, app.labels);
  EXPECT_EQ(patched.mem_milli, app.mem_milli);

  const core::App replaced = after(&patched, web_with(R"("cpus": 2)"));
  EXPECT_TRUE(replaced.labels.empty());
  EXPECT_EQ(replaced.mem_milli, new_app().mem_milli);
}

TEST(Merge, an_app_that_no_file_was_applied_to_loses_nothing) {
  const core::App stored = *app_from_json(web_with(R"("labels": {"a": "b"})"));
  EXPECT_EQ(after(&stored, web_with("")).labels, stored.labels);
}

TEST(Merge, the_canary_of_a_request_is_stored_with_the_weights_that_return) {
  const std::string own = R"("upgradeStrategy": {"canary": {"weight": 5, "seconds": 9}})";
  core::App app = after(nullptr, web_with(own));
  app.version = 3;
  EXPECT_FALSE(after(&app, web_with(own), "20").canary_override.has_value());
  core::Record record;
  record.app = after(&app, web_with(own + R"(, "mem": 9, "applySet": "mine")"), "20,50");
  EXPECT_THAT(record.app.canary, ElementsAre(20, 50));
  EXPECT_EQ(record.app.canary_time, Duration::seconds(9));
  EXPECT_EQ(record.app.canary_override, (core::CanaryOverride{4, {5}}));
  EXPECT_TRUE(record_from_json(record_to_json(record))->app == record.app);
}

TEST(Pruning, selects_only_what_left_its_own_set) {
  Faults faults;
  Pruning pruning(json_of(R"({"applySet": "mine", "keep": ["/shop/a"], "namespaces": ["/shop"],
                              "only": ["/shop/a", "/shop/b", "/pay/c"]})"),
                  access::Pass::to_all(), false, &faults);
  ASSERT_EQ(in_words(faults), "");
  EXPECT_TRUE(pruning.selects("/shop/b", "mine"));
  EXPECT_FALSE(pruning.selects("/shop/a", "mine"));
  EXPECT_FALSE(pruning.selects("/shop/b", "theirs"));
  EXPECT_FALSE(pruning.selects("/shop/b", ""));
  EXPECT_FALSE(pruning.selects("/shop/new", "mine"));
  EXPECT_FALSE(pruning.selects("/pay/c", "mine"));
  for (const char* body :
       {R"({"keep": []})", R"({"applySet": "s"})", R"({"applySet": "s", "keep": ["web"]})"}) {
    faults.clear();
    const Pruning rejected(json_of(body), access::Pass::to_all(), false, &faults);
    EXPECT_FALSE(faults.empty()) << body;
  }
}

}  // namespace
}  // namespace synod::services
