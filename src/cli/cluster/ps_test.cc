#include "cli/cluster/ps.h"

#include <gtest/gtest.h>

namespace synod::cli {
namespace {

TEST(Ps, a_task_whose_exit_only_the_master_knows_is_not_running) {
  const auto shown = [](const char* phase, const char* state) {
    return phase_of(json::Value::object({{"phase", phase}}),
                    json::Value::object({{"state", state}}));
  };
  EXPECT_EQ(shown("running", "TASK_RUNNING"), "running");
  EXPECT_EQ(shown("running", "TASK_FAILED"), "exited");
  EXPECT_EQ(shown("restarting", "TASK_FAILED"), "restarting");
}

}  // namespace
}  // namespace synod::cli
