// The follower of a change reads the words of the scheduler: here both meet.
#include <gtest/gtest.h>

#include "cli/apps/change.h"
#include "orchestration/services/core/words.h"

namespace synod::cli {
namespace {

bool is_told_as_from_outside(const services::core::Update& end, services::core::Phase phase) {
  services::core::Instance instance;
  instance.agent_name = "a1";
  instance.phase = phase;
  return is_end_from_outside("after 2 s: " + services::core::end_in_words(end, instance));
}

TEST(ChangeFollower, OnlyEndsOfTheAppItselfFailAChange) {
  using services::core::Phase;
  using services::core::TaskState;
  services::core::Update end;
  end.state = TaskState::lost;
  for (const Phase phase : {Phase::launching, Phase::running}) {
    for (const int why : {0, 1, 2}) {
      end.agent_gone = why == 1;
      end.unknown = why == 2;
      EXPECT_TRUE(is_told_as_from_outside(end, phase)) << why;
    }
  }
  end = {};
  end.state = TaskState::failed;
  end.message = "exit status 3";
  EXPECT_FALSE(is_told_as_from_outside(end, Phase::running));
  end.state = TaskState::killed;
  end.message = "its health check failed 3 times";
  EXPECT_FALSE(is_told_as_from_outside(end, Phase::running));
}

}  // namespace
}  // namespace synod::cli
