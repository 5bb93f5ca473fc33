#include "cli/apps/unreachable_tasks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synod::cli {
namespace {

std::vector<std::string> warnings_for(const std::string& agent_state, const std::string& task_state,
                                      std::int64_t ended_at_ms, const std::string& name = "web",
                                      const std::string& id = "web.1.5f3a-1",
                                      const std::string& framework = "synod-services") {
  json::Value agents = json::Value::array();
  agents.push(json::Value::object({{"id", "S0"}, {"name", "a1"}, {"state", agent_state}}));
  json::Value tasks = json::Value::array();
  tasks.push(json::Value::object({{"id", id},
                                  {"framework", framework},
                                  {"name", "web.1"},
                                  {"agent_id", "S0"},
                                  {"state", task_state},
                                  {"ended_at_ms", ended_at_ms}}));
  return unreachable_task_warnings(json::Value::object({{"agents", agents}, {"tasks", tasks}}),
                                   {name});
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

TEST(UnreachableTasks, finds_the_runs_of_a_job_and_not_those_of_a_similar_one) {
  const auto count = [](const std::string& name) {
    return warnings_for("unreachable", "TASK_LOST", 1, name, "job.db-eu-2026x.1.5f3a-1").size();
  };
  EXPECT_EQ(count(runs_of_job("db-eu")), 1U);
  EXPECT_EQ(count(runs_of_job("db-eu", "2026x")), 1U);
  EXPECT_EQ(count(runs_of_job("db-eu", "2026y")), 0U);
  EXPECT_EQ(count(runs_of_job("db")), 0U);
}

TEST(UnreachableTasks, a_task_of_another_framework_is_found_by_its_id_alone) {
  EXPECT_THAT(warnings_for("unreachable", "TASK_LOST", 1, "web", "web.1.a", "spark"),
              testing::IsEmpty());
  EXPECT_THAT(warnings_for("unreachable", "TASK_LOST", 1, "web.1.a", "web.1.a", "spark"),
              testing::ElementsAre(testing::EndsWith("which is unreachable")));
}

}  // namespace
}  // namespace synod::cli
