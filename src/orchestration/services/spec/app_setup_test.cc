#include "orchestration/services/spec/app_setup.h"

#include <gtest/gtest.h>

#include "orchestration/mesos/task_setup.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/services/spec/container.h"
#include "orchestration/services/spec/pods.h"
#include "orchestration/services/task_info.h"

namespace synod::services {
namespace {

Result<core::App> app_with_setup(const std::string& fields) {
  return app_from_json(json::parse(R"({"id": "/web", "cmd": "x", )" + fields + "}").value());
}

TEST(AppSetup, names_each_fault) {
  const std::pair<const char*, const char*> cases[] = {
      {R"("files": {"a": "b"})", "files error.expected.jsarray"},
      {R"("files": [{"path": "a"}])", "files(0) needs exactly one of"},
      {R"("files": [{"path": "a", "content": "", "secret": "s"}])", "files(0) needs exactly one"},
      {R"("files": [{"content": ""}])", "files(0).path error.path.missing"},
      {R"("files": [{"path": "a", "content": 5}])", "files(0).content error.expected.jsstring"},
      {R"("files": [{"path": "a", "contentBase64": "!"}])", "files(0).contentBase64 is not"},
      {R"("files": [{"path": "a", "content": "", "mode": 440}])", "files(0).mode must be octal"},
      {R"("files": [{"path": "a", "content": "", "mode": "4755"}])", "files(0).mode must not be"},
      {R"("files": [{"path": "a", "content": "", "owner": "0"}])", "files(0).owner needs an image"},
      {R"("files": [{"path": "/a", "content": ""}])", "files(0).path must be relative"},
      {R"("files": [{"path": "a", "secret": "s"}])", "files(0).secret names the secret \"s\""},
      {R"("files": [{"path": "a", "template": "{{ port.1 }}"}])",
       "files(0).template names {{ port.1 }}"},
      {R"("files": [{"path": "a", "template": "{{ env.P }}"}], "env": {"P": {"secret": "s"}},
          "secrets": {"s": {"source": "s"}})",
       "files(0).template names {{ env.P }}"},
      {R"("files": [{"path": "a", "template": "{{"}])", "files(0).template line 1"},
      {R"("initSteps": [{"name": "a"}])", "initSteps(0) must have either cmd or args"},
      {R"("initSteps": [{"args": "a"}])", "initSteps(0).args error.expected.jsarray"},
      {R"("initSteps": [{"cmd": "a", "user": "root"}])", "initSteps(0).user is not supported"},
      {R"("initSteps": [{"cmd": "a", "timeoutSeconds": 0}])", "initSteps(0).timeoutSeconds must"},
      {R"("stopSignal": "SIGNONE")", "stopSignal must be a signal"},
      {R"("check": {"http": {"portIndex": 1}})", "check portIndex must name"},
      {R"("check": {"intervalSeconds": 1})", "check needs exactly one"},
      {R"("healthChecks": [{"protocol": "IMAGE"}])", "healthChecks of the protocol IMAGE need"},
      {R"("healthChecks": [{"protocol": "COMMAND", "command": {"argv": "a"}}])",
       "healthChecks(0).command.argv must be a list"},
  };
  for (const auto& [fields, start] : cases) {
    const auto app = app_with_setup(fields);
    ASSERT_FALSE(app) << fields;
    EXPECT_TRUE(app.error().message.starts_with(start)) << app.error().message;
  }
  const std::string large((256 << 10) + 1, 'x');
  EXPECT_FALSE(app_with_setup(R"("files": [{"path": "a", "content": ")" + large + "\"}]"));
}

TEST(AppSetup, is_written_as_read_and_changed_field_by_field) {
  const core::App app = app_with_setup(R"("files": [{"mode": "600", "content": "", "path": "a"}],
      "initSteps": [{"cmd": "a"}, {"args": ["b"], "timeoutSeconds": 5}], "stopSignal": 3,
      "check": {"tcp": {}}, "container": {"docker": {"image": "a"}},
      "healthChecks": [{"protocol": "IMAGE", "maxConsecutiveFailures": 0}])")
                            .value();
  EXPECT_EQ(app.init_time, Duration::seconds(605));
  EXPECT_TRUE(app_from_json(app_to_json(app)).value() == app);
  Faults faults;
  const core::App changed =
      changed_by(app, *json::parse(R"({"files": [], "initSteps": [], "check": {}})"), "", &faults);
  EXPECT_EQ(changed.setup, R"({"stopSignal":"3"})");
  EXPECT_EQ(changed.init_time, Duration());
  EXPECT_EQ(app_to_json(changed).find("files"), nullptr);
}

TEST(AppSetup, a_task_gets_only_the_secrets_that_its_files_name) {
  const core::App app = app_with_setup(R"("secrets": {"a": {"source": "x"}, "b": {"source": "y"}},
      "files": [{"path": "f", "template": "{{ secret.b }}"}], "networks": [{"mode": "container/bridge"}],
      "container": {"docker": {"image": "a"}, "portMappings": [{"containerPort": 80, "name": "http"}]})")
                            .value();
  ::mesos::v1::TaskInfo task;
  fill_task(app, {"t", "web.2", 2, {31000}}, "agent", "host", &task);
  const mesos::TaskSetup setup = mesos::setup_of(task.command()).value();
  EXPECT_EQ(setup.secrets, (std::map<std::string, std::string>{{"b", "y"}}));
  EXPECT_EQ(setup.values.at("port.http"), "80");
  EXPECT_EQ(setup.values.at("hostPort.0"), "31000");
  EXPECT_EQ(setup.values.at("instance"), "2");
  task.Clear();
  fill_task(app_with_setup(R"("mem": 1)").value(), {"t", "web.1", 1, {}}, "agent", "host", &task);
  EXPECT_EQ(task.command().uris_size(), 0) << "an earlier release's agent would refuse it";
}

TEST(AppSetup, marathons_older_fields_are_accepted) {
  const std::string fields = R"("container": {"docker": {"image": "a"}},
      "ipAddress": {"groups": [], "labels": {"tier": "api"}, "networkName": "back",
                    "discovery": {"ports": [{"number": 81, "name": "rest", "protocol": "tcp"}]}})";
  const json::Value app = app_to_json(app_with_setup(fields).value());
  EXPECT_EQ(json::to_string(app["networks"]),
            R"([{"labels":{"tier":"api"},"mode":"container","name":"back"}])");
  EXPECT_EQ(app.at_path("container.portMappings.0.containerPort")->as_int(), 81);
}

}  // namespace
}  // namespace synod::services
