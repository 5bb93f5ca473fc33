#include "orchestration/containerizer/session.h"

#include <gtest/gtest.h>

#include "orchestration/mesos/v1.h"

namespace synod::containerizer {
namespace {

namespace v1 = ::mesos::v1;

struct Beside {
  Beside() {
    options.work_dir = "/w";
    options.is_root = true;
    options.own_user = "root";
    options.cgroups.version = CgroupVersion::v2;
    options.cgroups.hierarchy = "/cg";
    options.cgroups.root = "mesos";
    framework.set_name("f");
    framework.set_user("nobody");
    executor.mutable_executor_id()->set_value("t1");
    v1::TaskInfo& task = tasks.emplace_back();
    task.set_name("t");
    task.mutable_task_id()->set_value("t1");
    task.mutable_agent_id()->set_value("a1");
    task.mutable_command()->set_value("sleep 9");
    command.set_shell(false);
    command.set_value("ls");
    command.add_arguments("ls");
    command.add_arguments("-l");
  }

  Result<ports::ProcessSpec> make() {
    return plan_session(
        options, Request{{"a1", "f1", "t1", "c1"}, RunKind::command, framework, executor, tasks},
        {"c1.s", command, terminal, environment, 42});
  }

  Options options;
  v1::FrameworkInfo framework;
  v1::ExecutorInfo executor;
  std::vector<v1::TaskInfo> tasks;
  v1::CommandInfo command;
  std::map<std::string, std::string> environment{{"PATH", "/bin"}, {"COLOUR", "red"}};
  std::optional<ports::TerminalSize> terminal;
};

TEST(PlanSession, a_plain_task_is_joined_where_it_is) {
  Beside beside;
  const auto spec = beside.make();
  ASSERT_TRUE(spec);
  EXPECT_EQ(spec->argv, (std::vector<std::string>{"ls", "-l"}));
  EXPECT_EQ(spec->directory, "/w/slaves/a1/frameworks/f1/executors/t1/runs/c1");
  EXPECT_EQ(spec->cgroups, std::vector<std::string>{"/cg/mesos/c1"});
  EXPECT_EQ(spec->user, "nobody");
  EXPECT_EQ(spec->env.at("COLOUR"), "red");
  EXPECT_EQ(spec->env.at(session_variable), "c1.s");
  EXPECT_EQ(spec->env.at(session_agent_variable), "a1");
  EXPECT_EQ(spec->mounts_of, beside.options.is_root ? 42 : 0) << "it finds names as the task does";
  EXPECT_EQ(spec->descriptors.size(), 3U);
  EXPECT_FALSE(spec->terminal);
}

TEST(PlanSession, a_forwarded_connection_is_outside_the_limits_of_its_task) {
  Beside beside;
  beside.command.set_value(connect_command);
  beside.command.set_arguments(1, "5432");
  const auto spec = beside.make();
  ASSERT_TRUE(spec);
  EXPECT_TRUE(spec->cgroups.empty());
  EXPECT_EQ(spec->user, "nobody");
}

TEST(PlanSession, the_token_of_a_command_executor_stays_with_it) {
  Beside beside;
  beside.environment["MESOS_EXECUTOR_AUTHENTICATION_TOKEN"] = "t";
  EXPECT_EQ(beside.make()->env.count("MESOS_EXECUTOR_AUTHENTICATION_TOKEN"), 0U);
}

TEST(PlanSession, a_container_is_entered_by_its_runtime) {
  Beside beside;
  beside.terminal = ports::TerminalSize{1, 2};
  auto* variable = beside.command.mutable_environment()->add_variables();
  variable->set_name("TERM");
  variable->set_value("vt100");
  beside.tasks[0].mutable_container()->set_type(v1::ContainerInfo::DOCKER);
  beside.tasks[0].mutable_container()->mutable_docker()->set_image("alpine");
  const auto spec = beside.make();
  ASSERT_TRUE(spec);
  EXPECT_EQ(spec->argv, (std::vector<std::string>{
                            "runc", "--root=/w/provisioner/containers/c1/state", "exec", "--tty",
                            "--env=SYNOD_SESSION=c1.s", "--env=SYNOD_SESSION_AGENT=a1",
                            "--env=TERM=vt100", "c1", "ls", "-l"}));
  EXPECT_TRUE(spec->cgroups.empty());
  EXPECT_TRUE(spec->user.empty());
  EXPECT_EQ(spec->terminal, beside.terminal);
}

TEST(PlanSession, what_cannot_be_given_is_refused_by_name) {
  Beside beside;
  beside.command.add_uris()->set_value("http://x/y");
  EXPECT_NE(beside.make().error().message.find("uris"), std::string::npos);
  beside.command.clear_uris();
  beside.command.set_user("other");
  EXPECT_EQ(beside.make()->user, "other");
  beside.options.is_root = false;
  EXPECT_NE(beside.make().error().message.find("user"), std::string::npos);
  beside.command.clear_user();
  beside.command.clear_value();
  EXPECT_EQ(beside.make().error().code, ErrorCode::invalid_argument);
}

}  // namespace
}  // namespace synod::containerizer
