#include "orchestration/translate/task.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/translate/framework.h"
#include "orchestration/translate/ids.h"
#include "orchestration/translate/task_state.h"

namespace synod::translate {
namespace {

using ::testing::HasSubstr;

std::string problem(const std::string& members) {
  mesos::v1::TaskInfo task;
  auto read = mesos::from_json(
      R"({"name":"t","task_id":{"value":"t1"},"agent_id":{"value":"a"},)" + members + "}", task);
  return read ? task_error(task).value_or("good") : read.error().message;
}

const std::string cpus = R"("resources":[{"name":"cpus","type":"SCALAR","scalar":{"value":1}}])";

TEST(TaskStates, have_the_names_of_the_wire) {
  EXPECT_EQ(resources::every_task_state.size(),
            static_cast<std::size_t>(mesos::v1::TaskState_descriptor()->value_count()));
  for (const resources::TaskState state : resources::every_task_state) {
    EXPECT_EQ(to_string(state), mesos::v1::TaskState_Name(message_of(state)));
    EXPECT_EQ(task_state_from(message_of(state)), state);
  }
  EXPECT_EQ(short_name(resources::TaskState::gone_by_operator), "gone_by_operator");
}

TEST(Ids, become_directories) {
  EXPECT_EQ(id_error("a b.c-1"), std::nullopt);
  for (const char* bad : {"", ".", "..", "a/b", "a\\b", "a\nb", "a\x7f"}) {
    EXPECT_NE(id_error(bad), std::nullopt) << bad;
  }
  EXPECT_EQ(id_error(std::string(255, 'x')), std::nullopt);
  EXPECT_NE(id_error(std::string(256, 'x')), std::nullopt);
}

TEST(Task, runs_exactly_one_thing) {
  EXPECT_EQ(problem(cpus + R"(,"command":{"value":"true"})"), "good");
  EXPECT_THAT(problem(cpus), HasSubstr("exactly one"));
  EXPECT_THAT(problem(cpus + R"(,"command":{"value":"true"},"executor":{"executor_id":)"
                             R"({"value":"e"},"command":{"value":"true"}})"),
              HasSubstr("exactly one"));
  EXPECT_THAT(problem(cpus + R"(,"executor":{"executor_id":{"value":"e"}})"),
              HasSubstr("needs a command"));
  EXPECT_THAT(problem(cpus + R"(,"command":{})"), HasSubstr("value"));
  EXPECT_EQ(problem(cpus + R"(,"command":{"shell":false})"), "good");
}

TEST(Task, refuses_bad_parts_by_name) {
  const std::string run = cpus + R"(,"command":{"value":"true"},)";
  EXPECT_THAT(problem(run + R"("kill_policy":{"grace_period":{"nanoseconds":-1}})"),
              HasSubstr("grace period"));
  EXPECT_THAT(problem(run + R"("limits":{"disk":{"value":1}})"), HasSubstr("only cpus and mem"));
  EXPECT_THAT(problem(run + R"("limits":{"cpus":{"value":0.5}})"), HasSubstr("below"));
  EXPECT_EQ(problem(run + R"("limits":{"cpus":{"value":"Infinity"}})"), "good");
  EXPECT_THAT(problem(run + R"("health_check":{"type":"HTTP","http":{"port":1,"path":"x"}})"),
              HasSubstr("start with '/'"));
  EXPECT_THAT(problem(run + R"("health_check":{"type":"TCP"})"), HasSubstr("'tcp'"));
  EXPECT_THAT(problem(run + R"("check":{"type":"COMMAND"})"), HasSubstr("'command'"));
  EXPECT_THAT(problem(run + R"("check":{"type":"TCP","tcp":{"port":0}})"), HasSubstr("not 0"));
  EXPECT_THAT(problem(run + R"("check":{"type":"HTTP","http":{"port":70000}})"),
              HasSubstr("65535"));
  EXPECT_THAT(problem(run + R"("health_check":{"type":"COMMAND","command":{"shell":false}})"),
              HasSubstr("path of a program"));
  EXPECT_THAT(problem(run + R"("container":{"type":"DOCKER"})"), HasSubstr("'docker'"));
  EXPECT_THAT(problem(cpus + R"(,"command":{"value":"true","environment":{"variables":[)"
                             R"({"name":"A","type":"SECRET"}]}})"),
              HasSubstr("SECRET"));
}

TEST(Task, resources_are_of_one_role) {
  EXPECT_THAT(
      problem(R"("command":{"value":"true"},"resources":[{"name":"cpus","type":"SCALAR","scalar":)"
              R"({"value":1},"allocation_info":{"role":"a"}},{"name":"mem","type":"SCALAR",)"
              R"("scalar":{"value":1},"allocation_info":{"role":"b"}}])"),
      HasSubstr("more than one role"));
}

mesos::v1::FrameworkInfo framework(const std::string& members) {
  mesos::v1::FrameworkInfo info;
  auto read = mesos::from_json(R"({"user":"u","name":"n")" + members + "}", info);
  EXPECT_TRUE(read);
  return info;
}

TEST(Framework, one_role_or_many) {
  EXPECT_EQ(*roles_of(framework("")), std::vector<std::string>{"*"});
  EXPECT_EQ(*roles_of(framework(R"(,"role":"a/b")")), std::vector<std::string>{"a/b"});
  const std::string multi = R"(,"capabilities":[{"type":"MULTI_ROLE"}])";
  EXPECT_EQ(*roles_of(framework(multi + R"(,"roles":["b","a"])")),
            (std::vector<std::string>{"a", "b"}));
  EXPECT_TRUE(roles_of(framework(multi))->empty());
  EXPECT_FALSE(roles_of(framework(multi + R"(,"role":"a")")));
  EXPECT_FALSE(roles_of(framework(multi + R"(,"roles":["a","a"])")));
  EXPECT_FALSE(roles_of(framework(R"(,"roles":["a"])")));
  EXPECT_FALSE(roles_of(framework(R"(,"role":"/a")")));
}

TEST(Framework, failover_timeout_is_a_duration) {
  EXPECT_EQ(*failover_timeout_of(framework("")), Duration());
  EXPECT_EQ(*failover_timeout_of(framework(R"(,"failover_timeout":604800)")),
            Duration::seconds(604800));
  EXPECT_EQ(*failover_timeout_of(framework(R"(,"failover_timeout":2147483647)")),
            Duration::seconds(900'000'000));
  EXPECT_FALSE(check_framework(framework(R"(,"failover_timeout":-1)")));
  EXPECT_FALSE(check_framework(framework(R"(,"failover_timeout":1e300)")));
}

}  // namespace
}  // namespace synod::translate
