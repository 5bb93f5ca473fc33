#include "orchestration/services/records/record_json.h"

#include <gtest/gtest.h>

#include "orchestration/mesos/v1.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/container.h"

namespace synod::services {
namespace {

core::App an_app() {
  core::App app;
  app.name = "web";
  app.command = "exec sleep $PORT0";
  app.cpus_milli = 250;
  app.mem_milli = 64'000;
  app.ports.resize(2);
  app.lingers = Duration::seconds(2);  // as reading finds out anew
  app.instances = 3;
  app.env = {{"A", "b \"c\""}};
  app.restart = core::RestartPolicy::on_failure;
  app.version = 7;
  app.changed_by = "ann@desk";
  return app;
}

TEST(RecordJson, what_is_stored_is_read_back) {
  core::Record record;
  record.app = an_app();
  record.removed = true;
  core::Instance instance;
  instance.index = 2;
  instance.task_id = "web.2.t-1";
  instance.agent_id = "S0";
  instance.agent_name = "a1";
  instance.ports = {31000, 31001};
  instance.version = 7;
  instance.restarts = 4;
  instance.wiped = {{"S1", 0}, {"S0", 5}};
  core::Instance over;
  over.index = 3;
  over.phase = core::Phase::finished;
  over.last = "exit status 0";
  record.instances = {instance, over};
  const auto read = record_from_json(record_to_json(record));
  ASSERT_TRUE(read) << to_string(read.error());
  EXPECT_EQ(read->app, record.app);
  EXPECT_TRUE(read->removed);
  EXPECT_EQ(read->instances, record.instances);
}

TEST(RecordJson, a_deployment_in_progress_is_read_back_with_its_status) {
  core::Record record;
  record.app = an_app();
  record.app.progress_deadline = Duration::seconds(30);
  record.app.min_healthy = Duration::seconds(5);
  record.app.auto_revert = true;
  record.app.canary = {20};
  record.app.canary_latency_milli = 1500;
  record.former = record.app;
  record.former->version = 5;
  record.overtaken = {record.app};
  record.overtaken.front().version = 6;
  core::Instance drained;
  drained.index = 1;
  drained.must_move = true;
  drained.failures = 2;
  drained.last = "exit status 3";
  drained.crashes = {2, 1000, Duration::seconds(60), "exit status 3", "no database"};
  record.instances = {drained};
  core::AppStatus& status = record.status;
  status.health = {core::HealthState::degraded, {"CrashLoop", "why"}, "no database"};
  status.restarts = 9;
  status.deployments = {
      {"d1", 1, 2, 6, core::DeploymentState::rolled_back, {"CanaryFailed", "5xx"}},
      {"d2", 3, 0, 7}};
  status.marks = {{1000, true, 2000}, {3000, false, 4000, {"NeverReady", "why"}}};
  status.clock = {1, Duration::seconds(4), 5000, {}};
  const std::string text = record_to_json(record);
  const auto read = record_from_json(text);
  ASSERT_TRUE(read) << to_string(read.error());
  EXPECT_EQ(read->app, record.app);
  EXPECT_EQ(read->former, record.former);
  EXPECT_EQ(read->overtaken, record.overtaken);
  EXPECT_EQ(read->instances, record.instances);
  EXPECT_EQ(read->status.deployments.at(0).cause.message, "5xx");
  EXPECT_EQ(read->status.clock.elapsed, Duration::seconds(4));
  EXPECT_EQ(record_to_json(*read), text);
  // Release 0.4.0 rejects an app with any other member there.
  EXPECT_EQ((*json::parse(text))["app"]["upgradeStrategy"].members().size(), 2U);
}

Result<core::App> parse(const std::string& text) {
  const auto json = json::parse(text);
  EXPECT_TRUE(json);
  return app_from_json(*json);
}

TEST(RecordJson, marathon_defaults_hold) {
  const auto app = parse(R"({"id": "/web", "cmd": "x"})");
  ASSERT_TRUE(app);
  EXPECT_EQ(app->name, "web");
  EXPECT_EQ(app->cpus_milli, 1000);
  EXPECT_EQ(app->mem_milli, 128'000);
  EXPECT_EQ(app->instances, 1U);
}

TEST(RecordJson, what_cannot_be_honoured_is_refused_in_words) {
  const char* bad[] = {
      R"({"id": "/web"})",
      R"({"id": "/a_b", "cmd": "x"})",
      R"({"id": "/web", "cmd": "x", "cpus": -1})",
      R"({"id": "/web", "cmd": "x", "cpus": "1"})",
      R"({"id": "/web", "cmd": "x", "instances": 1.5})",
      R"({"id": "/web", "cmd": "x", "container": {"type": "DOCKER"}})",
      R"({"id": "/web", "cmd": "x", "residency": {"taskLostBehavior": "WAIT_FOREVER"}})",
      R"({"id": "/web", "cmd": "x", "env": {"A": {"secret": "s"}}})",
      R"({"id": "/web", "cmd": "x", "restartPolicy": "sometimes"})",
      R"([])",
  };
  for (const char* text : bad) {
    const auto app = parse(text);
    EXPECT_FALSE(app) << text;
  }
  EXPECT_EQ(parse(bad[5]).error().message, "container.docker.image is missing");
}

TEST(RecordJson, an_image_may_have_the_command) {
  const auto app = parse(R"({"id": "/web", "container": {"type": "DOCKER", "docker": {"image": "a",
      "forcePullImage": true, "parameters": [{"key": "user", "value": "7"}]},
      "volumes": [{"hostPath": "/h", "containerPath": "/c", "mode": "RO"}]}})");
  ASSERT_TRUE(app) << app.error().message;
  const auto again = app_from_json(app_to_json(*app));
  ASSERT_TRUE(again);
  EXPECT_EQ(*again, *app);
  ::mesos::v1::ContainerInfo info;
  fill_container(app->container, &info);
  EXPECT_EQ(info.type(), ::mesos::v1::ContainerInfo::DOCKER);
  EXPECT_EQ(info.docker().image(), "a");
  EXPECT_TRUE(info.docker().force_pull_image());
  EXPECT_EQ(info.docker().parameters(0).value(), "7");
  EXPECT_EQ(info.volumes(0).host_path(), "/h");
  EXPECT_EQ(info.volumes(0).mode(), ::mesos::v1::Volume::RO);
}

TEST(RecordJson, what_a_container_cannot_have_is_named) {
  const auto refusal = [](const std::string& container) {
    const auto app = parse(R"({"id": "/web", "container": )" + container + "}");
    return app ? "" : app.error().message;
  };
  EXPECT_EQ(refusal(R"({"docker": {"image": "a", "network": "OVERLAY"}})"),
            "container.docker.network must be HOST, BRIDGE, USER or NONE");
  EXPECT_EQ(refusal(R"({"docker": {"image": "a", "pullConfig": {"name": "s"}}})"),
            R"(container.docker.pullConfig must be like {"secret":"registry"})");
  EXPECT_EQ(
      refusal(R"({"docker": {"image": "a"}, "linuxInfo": {"seccomp": {"profileName": "../p"}}})"),
      "container.linuxInfo.seccomp.profileName must be the name of a file");
  EXPECT_EQ(refusal(R"({"docker": {"image": "a"}, "volumes": [{"containerPath": "/c"}]})"),
            "container.volumes need containerPath and hostPath");
  EXPECT_EQ(refusal(R"({"type": "MESOS", "docker": {"image": "a", "privileged": true}})"),
            "container.docker.privileged needs the type DOCKER");
}

// As the releases before folders wrote them.
TEST(RecordJson, records_of_the_first_format_are_read) {
  const auto record = record_from_json(
      R"({"format":1,"app":{"id":"/tasks","cpus":0.1,"mem":128,"disk":0,"instances":2,)"
      R"("backoffSeconds":1,"maxLaunchDelaySeconds":60,"taskKillGracePeriodSeconds":3,)"
      R"("restartPolicy":"always","restartsMax":5,"cmd":"sleep 9","env":{"A":"b"},)"
      R"("portDefinitions":[{"port":0,"protocol":"tcp"}]},"version":3,"removed":false,)"
      R"("instances":[{"index":1,"task_id":"tasks.1.5f3a-1","agent_id":"S0",)"
      R"("agent_name":"127.0.0.1","ports":[31000],"version":3,"restarts":0}]})");
  ASSERT_TRUE(record) << record.error().message;
  EXPECT_EQ(record->app.name, "tasks");
  EXPECT_EQ(record->app.version, 3U);
  EXPECT_EQ(record->app.ports.size(), 1U);
  EXPECT_EQ(record->app.backoff_factor_milli, 2000U);
  EXPECT_EQ(record->app.restarts_max, core::restarts_without_end);
  EXPECT_EQ(record->instances.front().host, "127.0.0.1");
}

TEST(RecordJson, deployments_and_what_was_are_read_back) {
  using Kind = core::Action::Kind;
  const core::Plan plan{"d-1", 7, {{{Kind::start, "a/b"}}, {{Kind::restart, "web"}}}, {}};
  const auto read = plan_from_json(plan_to_json(plan));
  ASSERT_TRUE(read);
  EXPECT_EQ(*read, plan);
  const core::GroupVersions group = {{3, {{"b", "c"}}}, {4, std::nullopt}};
  const auto then = group_from_json(group_to_json(group));
  ASSERT_TRUE(then);
  EXPECT_EQ(*then, group);
}

// Versions that differ in this and that, some of them taken down.
core::Versions some_versions(std::size_t count) {
  core::Versions versions;
  core::App app = an_app();
  for (std::size_t i = 0; i < count; ++i) {
    app.changed_ms = app.configured_ms = static_cast<std::int64_t>(i) + 5;
    app.instances = 1 + static_cast<std::uint32_t>(i % 3);
    app.version += i % 2;
    app.changed_by = i % 4 == 0 ? "ann" : "";
    app.labels.erase("fifth");
    if (i % 5 == 0) {
      app.labels["fifth"] = "yes";
    }
    app.env["at"] = std::to_string(i / 7);
    versions.push_back({app.changed_ms, i % 6 == 5 ? std::nullopt : std::optional(app)});
  }
  return versions;
}

TEST(RecordJson, what_an_app_was_is_kept_in_little_room) {
  const core::Versions all = some_versions(40);
  const core::Versions last(all.end() - core::versions_max, all.end());
  std::string text;
  for (const core::Then& then : all) {
    text = past_with(text, {then}, 1'000'000);
  }
  EXPECT_EQ(text, past_with("", all, 1'000'000)) << "one by one or all at once";
  const auto past = past_from_json(text);
  ASSERT_TRUE(past);
  EXPECT_EQ(*past, last);
  const std::size_t size = json::to_string(stored_app(an_app())).size();
  EXPECT_LT(text.size(), 12 * size);
  const auto newest = past_from_json(past_with("", all, 2 * size));
  ASSERT_TRUE(newest);
  ASSERT_LT(newest->size(), last.size());
  EXPECT_EQ(*newest, core::Versions(all.end() - static_cast<long>(newest->size()), all.end()));
}

// Release 0.3.0 kept each version whole, the oldest first.
TEST(RecordJson, what_an_app_was_is_read_as_earlier_releases_wrote_it) {
  const core::Versions all = some_versions(7);
  std::string text;
  for (const core::Then& then : all) {
    const std::string one = past_with("", {then}, 1'000'000);
    const std::size_t begin = one.find('[') + 1;
    text += (text.empty() ? "" : ",") + one.substr(begin, one.size() - begin - 2);
  }
  text = R"({"format":1,"versions":[)" + text + "]}";
  const auto past = past_from_json(text);
  ASSERT_TRUE(past);
  EXPECT_EQ(*past, all);
  EXPECT_EQ(past_with(text, {{99, std::nullopt}}, 1'000'000).substr(0, 40),
            R"({"format":2,"versions":[{"at":99},{"at":)");
}

TEST(RecordJson, groups_of_earlier_releases_are_read_one_by_one) {
  const auto groups = old_groups_from_json(
      R"({"format":1,"versions":[{"at":3,"groups":{"a":["b"],"c":[]}},)"
      R"({"at":4,"groups":{"a":["b"],"c":["b"]}},{"at":6,"groups":{"a":["b"]}}]})");
  ASSERT_TRUE(groups);
  const std::map<std::string, core::GroupVersions> expected = {
      {"a", {{3, {{"b"}}}}}, {"c", {{3, core::Catalog::Names()}, {4, {{"b"}}}, {6, std::nullopt}}}};
  EXPECT_EQ(*groups, expected);
}

TEST(RecordJson, any_bytes_give_a_record_or_an_error) {
  for (const char* text :
       {"", "{", "{}", "null", R"({"format": 3})", R"({"format": 1, "app": 3})"}) {
    EXPECT_FALSE(record_from_json(text)) << text;
  }
}

TEST(RecordJson, a_task_that_an_earlier_release_has_moved_is_at_home) {
  const auto moved = instances_from_json(
      R"([{"index":1,"task_id":"t","agent_id":"new","agent_name":"h2","home":["old","h1"]}])");
  core::Instance instance = moved.value().at(0);
  EXPECT_EQ(instance.home + " " + instance.home_name, "new h2");
  instance.home = "old";  // as after it was scaled down to one instance, which has to return there
  EXPECT_EQ(instances_from_json(instances_to_json({instance})).value().at(0).home, "old");
}

TEST(RecordJson, instances_may_lie_beside_the_record) {
  core::Record record;
  record.app = an_app();
  core::Instance instance;
  instance.index = 7;
  instance.task_id = "web.7.t-1";
  instance.ports = {31000};
  instance.version = 1;
  const auto instances = instances_from_json(instances_to_json({instance}));
  ASSERT_TRUE(instances);
  EXPECT_EQ(instances->at(0).task_id, instance.task_id);
  const std::string text = record_to_json(record, {"@part.1.0"});
  std::vector<std::string> blocks;
  ASSERT_TRUE(record_from_json(text, &blocks));
  EXPECT_EQ(blocks, std::vector<std::string>{"@part.1.0"});
  EXPECT_FALSE(record_from_json(text)) << "who does not ask for them would lose them";
}

}  // namespace
}  // namespace synod::services
