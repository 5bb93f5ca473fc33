#include "orchestration/agent/history.h"

#include <gtest/gtest.h>

namespace synod::agent {
namespace {

using core::TaskState;

core::ContainerId container(std::uint64_t number) { return uuid_from_words(1, number); }

struct World {
  void run(const std::string& framework, std::uint64_t number, TaskState end) {
    const core::TaskKey task{framework, "t" + std::to_string(number)};
    history.take(core::LaunchIntended{container(number),
                                      core::Framework{framework, "info", false},
                                      core::ExecutorSpec{{framework, task.task}, {}, "", {}},
                                      {core::TaskSpec{task, "", {}}}});
    core::Update update;
    update.state = end;
    history.take(core::UpdateTaken{task, task.task, update});
  }

  void end(std::uint64_t number) { history.take(core::ContainerEnded{container(number), {}}); }

  History history{3};
};

TEST(History, what_has_ended_is_remembered_with_its_last_state) {
  World world;
  world.run("f1", 1, TaskState::finished);
  EXPECT_TRUE(world.history.frameworks().empty());
  ASSERT_NE(world.history.running(container(1)), nullptr);
  EXPECT_EQ(world.history.running(container(1))->tasks.front().state, TaskState::finished);
  world.end(1);
  EXPECT_EQ(world.history.running(container(1)), nullptr);
  const auto& past = world.history.frameworks().at("f1");
  EXPECT_EQ(past.framework.info, "info");
  ASSERT_EQ(past.executors.size(), 1U);
  EXPECT_EQ(past.executors.front().tasks.front().state, TaskState::finished);
  EXPECT_EQ(past.executors.front().tasks.front().told.size(), 1U);
  world.end(1);  // told twice after a crash: nothing
  EXPECT_EQ(past.executors.size(), 1U);
}

TEST(History, the_oldest_are_forgotten) {
  World world;
  for (std::uint64_t i = 1; i <= 5; ++i) {
    world.run("f", i, TaskState::failed);
    world.end(i);
  }
  const auto& executors = world.history.frameworks().at("f").executors;
  ASSERT_EQ(executors.size(), 3U);
  EXPECT_EQ(executors.front().container, container(3));
  for (std::uint64_t i = 10; i < 62; ++i) {
    world.run("g" + std::to_string(i), i, TaskState::finished);
    world.end(i);
  }
  EXPECT_EQ(world.history.frameworks().size(), 50U);
  EXPECT_EQ(world.history.frameworks().count("f"), 0U);
  EXPECT_EQ(world.history.frameworks().count("g61"), 1U);
}

}  // namespace
}  // namespace synod::agent
