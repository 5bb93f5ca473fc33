#include "orchestration/services/records/rollback.h"

#include <gtest/gtest.h>

namespace synod::services {
namespace {

struct RollbackStep {
  bool defines = false;  // else it only scales
  std::uint32_t instances = 0;
};

std::uint32_t count_after(const std::vector<RollbackStep>& steps, std::size_t target) {
  core::Versions versions;
  core::App app;
  for (const RollbackStep& step : steps) {
    ++app.changed_ms;
    app.configured_ms = step.defines ? app.changed_ms : app.configured_ms;
    app.scaled_ms = step.instances != app.instances ? app.changed_ms : app.scaled_ms;
    app.instances = step.instances;
    versions.push_back({app.changed_ms, app});
  }
  return instances_after_rollback(versions, app, *versions[target].app);
}

TEST(Rollback, undoes_the_count_of_a_definition_and_keeps_that_of_scaling) {
  EXPECT_EQ(count_after({{true, 2}, {true, 4}}, 0), 2U);
  EXPECT_EQ(count_after({{true, 2}, {true, 2}, {false, 5}}, 0), 5U);
  EXPECT_EQ(count_after({{true, 2}, {true, 2}, {false, 5}, {true, 5}}, 0), 5U);
  EXPECT_EQ(count_after({{true, 2}, {true, 2}, {false, 5}, {true, 3}}, 0), 5U);
  EXPECT_EQ(count_after({{true, 2}, {false, 5}}, 0), 2U) << "the same definition, named by time";
}

TEST(Rollback, neither_stops_nor_starts_an_app) {
  EXPECT_EQ(count_after({{true, 2}, {false, 0}, {true, 3}}, 1), 3U);
  EXPECT_EQ(count_after({{true, 2}, {false, 0}, {true, 3}}, 0), 3U);
  EXPECT_EQ(count_after({{true, 2}, {true, 2}, {false, 0}}, 0), 0U);
}

}  // namespace
}  // namespace synod::services
