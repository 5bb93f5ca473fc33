#include "cli/apps/unreachable_tasks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synod::cli {
namespace {

std::vector<std::string> warnings_for(const std::string& agent_state, const std::string& task_state,
                                      std::int64_t ended_at_ms, const std::string& app = "web") {
  json::Value agents = json::Value::array();
  agents.push(json::Value::object({{"id", "S0"}, {"name", "a1"}, {"state", agent_state}}));
  json::Value tasks = json::Value::array();
  tasks.push(json::Value::object({{"id", "web.1.5f3a-1"},
                                  {"name", "web.1"},
                                  {"agent_id", "S0"},
                                  {"state", task_state},
                                  {"ended_at_ms", ended_at_ms}}));
  return unreachable_task_warnings(json::Value::object({{"agents", agents}, {"tasks", tasks}}),
                                   {app});
}

TEST(UnreachableTasks, names_a_lost_task_and_its_node) {
  EXPECT_THAT(warnings_for("unreachable", "TASK_LOST", 1),
              testing::ElementsAre(testing::StartsWith("web.1 may still be running on a1,")));
}

TEST(UnreachableTasks, the_view_may_not_show_the_loss_yet) {
  EXPECT_THAT(warnings_for("disconnected", "TASK_RUNNING", 0), testing::SizeIs(1));
}

TEST(UnreachableTasks, ignores_ended_tasks_reachable_nodes_and_other_apps) {
  EXPECT_THAT(warnings_for("unreachable", "TASK_KILLED", 1), testing::IsEmpty());
  EXPECT_THAT(warnings_for("active", "TASK_LOST", 1), testing::IsEmpty());
  EXPECT_THAT(warnings_for("unreachable", "TASK_LOST", 1, "we"), testing::IsEmpty());
}

}  // namespace
}  // namespace synod::cli
