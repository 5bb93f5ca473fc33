#include "orchestration/services/spec/app_json.h"

#include <gtest/gtest.h>

#include <cmath>

#include "orchestration/mesos/v1.h"
#include "orchestration/services/marathon/label_selector.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/app_secrets.h"
#include "orchestration/services/spec/time_text.h"
#include "orchestration/services/task_info.h"

namespace synod::services {
namespace {

using Json = json::Value;

core::App app_of(const std::string& fields) {
  const auto json = json::parse(R"({"id": "/prod/web", "cmd": "x")" + fields + "}");
  EXPECT_TRUE(json) << fields;
  const auto app = app_from_json(*json);
  EXPECT_TRUE(app) << app.error().message;
  return app ? *app : core::App();
}

std::string faults_of(const std::string& fields) {
  const auto json = json::parse(R"({"id": "/web", "cmd": "x")" + fields + "}");
  EXPECT_TRUE(json) << fields;
  const auto app = app_from_json(*json);
  return app ? "" : app.error().message;
}

TEST(AppJson, every_field_is_honoured_or_named) {
  const std::pair<const char*, const char*> cases[] = {
      {R"("acceptedResourceRoles": ["web", "db"])",
       "acceptedResourceRoles may name only * and the app's role"},
      {R"("constraints": [["hostname", "UNIQUE", "a"]])",
       "constraints(0) UNIQUE does not accept a value"},
      {R"("constraints": [["hostname", "NEAR"]])",
       "constraints(0) Missing or unknown operator NEAR"},
      {R"("cpus": "1")", "cpus error.expected.jsnumber"},
      {R"("env": {"A": {"secret": "s"}})",
       "env(A) names the secret \"s\", which \"secrets\" does not have"},
      {R"("env": {"A": {"b": "s"}})", "env(A) error.expected.jsstring"},
      {R"("executor": "/opt/mine")", "executor is not supported"},
      {R"("fetch": [{"uri": "http://h/a"}], "uris": ["http://h/b"])",
       "uris Please use either uris or fetch, but not both."},
      {R"("gpus": 1)", "gpus is not supported"},
      {R"("healthChecks": [{"portIndex": 1}])",
       "healthChecks(0).portIndex Health check port index must address an element of the ports "
       "array"},
      {R"("healthChecks": [{}, {}, {}, {}, {}])",
       "healthChecks at most 4 health checks are supported"},
      {R"("instances": -1)", "instances error.min"},
      {R"("killSelection": "RANDOM")", "killSelection error.unknown.enum.literal"},
      {R"("networks": [{"mode": "host", "name": "dcos"}])",
       "networks(0).name needs the mode container"},
      {R"("unreachableStrategy": {"stopAfterSeconds": 5})",
       "unreachableStrategy.stopAfterSeconds must be from 15 to 86400"},
      {R"("ports": [80, 80])", "portDefinitions Ports and their names must be unique."},
      {R"("readinessChecks": [{"name": "a"}])",
       "readinessChecks(0).portName no port is named http-api"},
      {R"("readinessChecks": [{"protocol": "HTTPS", "preserveLastResponse": true}])",
       "readinessChecks(0).preserveLastResponse is not supported"},
      {R"("labels": {"limits.processes": "0"})",
       "labels(limits.processes) must be a number from 32 to 4194304"},
      {R"("requirePorts": "yes")", "requirePorts error.expected.jsboolean"},
      {R"("resourceLimits": {"cpus": 0.5})", "resourceLimits.cpus is below what is requested"},
      {R"("secrets": {"a": {"sauce": "b"}})",
       "secrets(a) must name its source, as {\"source\":\"shop/db-password\"}"},
      {R"("secrets": {"a": {"source": "b"}},
          "container": {"volumes": [{"containerPath": "/etc/pw", "secret": "a"}]})",
       "container.volumes with a secret need an image or a relative containerPath in the sandbox: "
       "/etc/pw"},
      {R"("unreachableStrategy": {"inactiveAfterSeconds": 2, "expungeAfterSeconds": 1})",
       "unreachableStrategy inactiveAfterSeconds must not be above expungeAfterSeconds"},
      {R"("upgradeStrategy": {"minimumHealthCapacity": 2})",
       "upgradeStrategy.minimumHealthCapacity error.max"},
      {R"("whatever": 3)", "whatever is not supported"},
  };
  for (const auto& [fields, expected] : cases) {
    EXPECT_EQ(faults_of(std::string(", ") + fields), expected);
  }
}

TEST(AppJson, what_says_nothing_may_stand_in_any_field) {
  EXPECT_EQ(
      faults_of(R"(, "executor": "", "gpus": 0, "args": null, "container": null, "secrets": {},
      "readinessChecks": [], "storeUrls": [], "tty": false, "taskKillGracePeriodSeconds": null,
      "version": "2015-02-13T18:29:04.090Z", "tasks": [{"id": "a"}], "tasksRunning": 3)"),
      "");
}

TEST(AppJson, what_is_told_is_taken_again) {
  const core::App app = app_of(R"(, "labels": {"b": "1", "a": "2"}, "ports": [0, 8080],
      "requirePorts": true, "constraints": [["rack", "group_by", 3], ["hostname", "UNIQUE"]],
      "dependencies": ["../db", "/a/b", "c"], "backoffSeconds": 2, "backoffFactor": 1.5,
      "killSelection": "OLDEST_FIRST", "unreachableStrategy": "disabled",
      "healthChecks": [{"protocol": "MESOS_HTTP", "path": "/ok"}], "uris": ["http://h/a.tgz"],
      "container": {"type": "DOCKER", "docker": {"network": "HOST", "image": "a"}})");
  EXPECT_EQ(app.dependencies, (std::vector<std::string>{"prod/db", "a/b", "prod/c"}));
  const auto again = app_from_json(app_to_json(app));
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_EQ(*again, app);
}

TEST(AppJson, secrets_are_named_and_never_more) {
  const std::string wish = R"(, "env": {"A": "1", "PW": {"secret": "p"}},
      "secrets": {"p": {"source": "shop/db-password"}},
      "container": {"volumes": [{"containerPath": "conf/pw", "secret": "p"}]})";
  core::App app = app_of(wish);
  EXPECT_EQ(app.env, (std::map<std::string, std::string>{{"A", "1"}}));
  EXPECT_EQ(app.container, "") << "secrets alone need no image";
  EXPECT_TRUE(unused_secret_warnings(app).empty());
  EXPECT_EQ(unused_secret_warnings(app_of(R"(, "secrets": {"p": {"source": "s"}})")).size(), 1U);
  const auto again = app_from_json(app_to_json(app));
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_EQ(*again, app);

  ::mesos::v1::TaskInfo task;
  fill_secrets(app, &task);
  ASSERT_EQ(task.command().environment().variables_size(), 1);
  const auto& variable = task.command().environment().variables(0);
  EXPECT_EQ(variable.name(), "PW");
  EXPECT_EQ(variable.secret().reference().name(), "shop/db-password");
  ASSERT_EQ(task.container().volumes_size(), 1);
  EXPECT_EQ(task.container().volumes(0).container_path(), "conf/pw");
  EXPECT_EQ(task.container().volumes(0).source().secret().reference().name(), "shop/db-password");

  // A change replaces what it names, and leaves the other half of a secret's use.
  Faults faults;
  app = changed_by(app, *json::parse(R"({"env": {"A": "2"}})"), "", &faults);
  check_app(app, &faults);
  EXPECT_TRUE(faults.empty()) << in_words(faults);
  EXPECT_TRUE(secrets_of(app).variables.empty());
  EXPECT_EQ(secrets_of(app).files.size(), 1U);
}

TEST(AppJson, a_change_replaces_what_it_names) {
  core::App app = app_of(R"(, "env": {"A": "1", "B": "2"}, "instances": 3)");
  Faults faults;
  const auto json = json::parse(R"({"env": {"C": "3"}, "args": ["y", "z"], "ports": []})");
  app = changed_by(app, *json, "", &faults);
  EXPECT_TRUE(faults.empty());
  EXPECT_EQ(app.env, (std::map<std::string, std::string>{{"C", "3"}}));
  EXPECT_EQ(app.command, "");
  EXPECT_EQ(app.argv.size(), 2U);
  EXPECT_EQ(app.instances, 3U);
  EXPECT_TRUE(app.ports.empty());
}

TEST(AppJson, tasks_find_what_marathons_tasks_find) {
  core::App app = app_of(R"(, "labels": {"tier.1": "web"}, "env": {"HOST": "mine"}, "mem": 32,
      "portDefinitions": [{"port": 10001, "name": "http-api", "labels": {"VIP": "a"}},
                          {"port": 0, "protocol": "udp,tcp"}],
      "healthChecks": [{"portIndex": 1, "protocol": "TCP", "maxConsecutiveFailures": 0}],
      "fetch": [{"uri": "http://h/a", "executable": true}])");
  app.configured_ms = 1'714'557'600'000;
  const core::TaskLaunch launch{"prod_web.1.t-1", "prod/web.1", 1, {31005, 31006}};
  const auto environment = environment_of(app, launch, "h1");
  const std::pair<const char*, const char*> expected[] = {
      {"HOST", "mine"},
      {"MARATHON_APP_ID", "/prod/web"},
      {"MARATHON_APP_LABELS", "TIER_1"},
      {"MARATHON_APP_LABEL_TIER_1", "web"},
      {"MARATHON_APP_RESOURCE_MEM", "32.0"},
      {"MARATHON_APP_VERSION", "2024-05-01T10:00:00.000Z"},
      {"MESOS_TASK_ID", "prod_web.1.t-1"},
      {"PORT", "31005"},
      {"PORT1", "31006"},
      {"PORTS", "31005,31006"},
      {"PORT_10001", "31005"},
      {"PORT_HTTP_API", "31005"},
  };
  for (const auto& [name, value] : expected) {
    const auto it = environment.find(name);
    EXPECT_EQ(it == environment.end() ? "" : it->second, value) << name;
  }
  ::mesos::v1::TaskInfo task;
  fill_task(app, launch, "S1", "h1", &task);
  EXPECT_EQ(task.discovery().name(), "web.prod");
  ASSERT_EQ(task.discovery().ports().ports_size(), 3);  // the second has two protocols
  EXPECT_EQ(task.discovery().ports().ports(0).name(), "http-api");
  EXPECT_EQ(task.discovery().ports().ports(0).labels().labels(0).value(), "a");
  EXPECT_EQ(task.labels().labels(0).key(), "tier.1");
  EXPECT_EQ(task.health_check().tcp().port(), 31006U);
  EXPECT_GT(task.health_check().consecutive_failures(), 1'000'000U);
  EXPECT_TRUE(task.command().uris(0).executable());
}

constexpr const char* bridged = R"(, "container": {"docker": {"image": "nginx"}, "portMappings": [
      {"containerPort": 80, "name": "http", "servicePort": 10005, "labels": {"VIP": "a"}},
      {"containerPort": 0, "hostPort": 31080}]}, "networks": [{"mode": "container/bridge"}],
      "healthChecks": [{"path": "/ok"}], "resourceLimits": {"cpus": "unlimited", "mem": 256},
      "readinessChecks": [{"portName": "http", "httpStatusCodesForReady": [204]}])";

TEST(AppJson, containers_listen_behind_ports_of_the_machine) {
  const core::App app = app_of(bridged);
  const core::TaskLaunch launch{"prod_web.1.t-1", "prod/web.1", 1, {31005, 31080}};
  auto environment = environment_of(app, launch, "h1");
  EXPECT_EQ(environment["PORT0"], "31005");
  EXPECT_EQ(environment["PORT_80"], "31005");
  EXPECT_EQ(environment["PORT_HTTP"], "31005");
  EXPECT_FALSE(environment.contains("PORT_10005"));
  ::mesos::v1::TaskInfo task;
  fill_task(app, launch, "S1", "h1", &task);
  const auto& docker = task.container().docker();
  EXPECT_EQ(docker.network(), ::mesos::v1::ContainerInfo::DockerInfo::BRIDGE);
  ASSERT_EQ(docker.port_mappings_size(), 2);
  EXPECT_EQ(docker.port_mappings(0).host_port(), 31005U);
  EXPECT_EQ(docker.port_mappings(0).container_port(), 80U);
  EXPECT_EQ(docker.port_mappings(1).container_port(), 31080U);  // the same in there
  EXPECT_EQ(task.health_check().http().port(), 80U);
  EXPECT_EQ(task.check().http().port(), 80U);
  EXPECT_TRUE(std::isinf(task.limits().at("cpus").value()));
  EXPECT_EQ(task.limits().at("mem").value(), 256);
  const auto again = app_from_json(app_to_json(app));
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_EQ(*again, app);
}

TEST(AppJson, the_older_form_of_networks_means_the_same) {
  const core::App old = app_of(R"(, "container": {"type": "DOCKER", "docker": {"image": "nginx",
      "network": "BRIDGE", "portMappings": [{"containerPort": 80, "hostPort": 0}]}},
      "portDefinitions": [{"port": 10005, "protocol": "tcp"}], "ports": [10005])");
  const core::App app = app_of(R"(, "container": {"type": "DOCKER", "docker": {"image": "nginx"},
      "portMappings": [{"containerPort": 80, "servicePort": 10005}]},
      "networks": [{"mode": "container/bridge"}])");
  EXPECT_EQ(old, app);
  EXPECT_EQ(faults_of(R"(, "container": {"docker": {"image": "a", "network": "BRIDGE"}},
                        "networks": [{"mode": "host"}])"),
            "container.docker.network contradicts networks");
  EXPECT_EQ(faults_of(R"(, "container": {"docker": {"image": "a"},
                                         "portMappings": [{"containerPort": 80}]})"),
            "container.portMappings need the network container/bridge");
  EXPECT_EQ(faults_of(R"(, "container": {"docker": {"image": "a", "network": "BRIDGE",
                                         "portMappings": [{"protocol": "udp"}]}})"),
            "");
  // And back to the machine's own network.
  Faults faults;
  const auto host = json::parse(R"({"networks": [{"mode": "host"}]})");
  const core::App back = changed_by(app, *host, "", &faults);
  EXPECT_TRUE(faults.empty()) << in_words(faults);
  EXPECT_FALSE(back.bridged);
  EXPECT_EQ(back.ports, std::vector<core::Port>(1));
}

TEST(TimeText, times_are_written_and_read) {
  EXPECT_EQ(time_text(0), "1970-01-01T00:00:00.000Z");
  EXPECT_EQ(time_text(1'714'557'600'123), "2024-05-01T10:00:00.123Z");
  EXPECT_EQ(time_from("2024-05-01T10:00:00.123Z"), 1'714'557'600'123);
  EXPECT_EQ(time_from("2024-05-01T10:00:00Z"), 1'714'557'600'000);
  EXPECT_EQ(time_from("2024-05-01T10:00:00.123456Z"), 1'714'557'600'123);
  for (const char* text : {"", "Z", "2024-05-01", "2024-13-01T10:00:00Z", "2024-02-30T10:00:00Z",
                           "2024-05-01T10:00:00.Z", "2024-05-01T10:00:00.1xZ", "latest"}) {
    EXPECT_EQ(time_from(text), std::nullopt) << text;
  }
}

TEST(LabelSelector, all_parts_must_hold_and_need_their_labels) {
  const std::map<std::string, std::string> labels = {{"tier", "web"}, {"a/b", "c d"}};
  const std::pair<const char*, bool> cases[] = {
      {"tier", true},
      {"tier==web", true},
      {"tier==db", false},
      {"tier!=db", true},
      {"other!=db", false},
      {"tier in (db, web)", true},
      {"tier notin (db)", true},
      {"tier==web,other", false},
      {"a\\/b==c\\ d", true},
  };
  for (const auto& [text, expected] : cases) {
    const auto selector = LabelSelector::parse(text);
    ASSERT_TRUE(selector) << text;
    EXPECT_EQ(selector->matches(labels), expected) << text;
  }
  for (const char* text : {"", "a in b", "a in (b", "a==b c", "==b", "a,,b"}) {
    EXPECT_FALSE(LabelSelector::parse(text)) << text;
  }
}

}  // namespace
}  // namespace synod::services
