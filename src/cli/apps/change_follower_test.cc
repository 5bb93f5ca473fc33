#include <gtest/gtest.h>

#include "cli/apps/change.h"

namespace synod::cli {
namespace {

// The texts are those of release 0.4.0.
TEST(ChangeFollower, OnlyEndsOfTheAppItselfFailAChange) {
  EXPECT_TRUE(is_end_from_outside("after 2 s: its machine a1 is gone"));
  EXPECT_TRUE(is_end_from_outside("after 2 s: killed (TASK_KILLED, from the executor)"));
  EXPECT_FALSE(is_end_from_outside("after 2 s: exit status 3 (TASK_FAILED, from the executor)"));
  EXPECT_FALSE(is_end_from_outside("after 2 s: its health check failed 3 times (TASK_KILLED)"));
}

}  // namespace
}  // namespace synod::cli
