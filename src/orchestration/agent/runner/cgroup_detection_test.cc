// Two agents of one machine look for cgroups at the same moment.
#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "orchestration/containerizer/cgroups.h"
#include "test/real/real.h"

namespace synod::agent {
namespace {

TEST(CgroupDetection, agents_that_start_together_all_find_cgroups) {
  test::Real real;
  const test::TemporaryDirectory hierarchy;
  ports::Disk& disk = real.machine().disk();
  ASSERT_TRUE(disk.make_directories(hierarchy.path() + "/memory"));
  std::atomic<int> failures = 0;
  const auto detect = [&](std::uint64_t agent) {
    for (int i = 0; i < 500; ++i) {
      if (!containerizer::detect_cgroups(disk, {hierarchy.path(), "mesos", false, true}, agent)
               .memory) {
        ++failures;
      }
    }
  };
  std::thread other(detect, 1);
  detect(2);
  other.join();
  EXPECT_EQ(failures, 0);
}

}  // namespace
}  // namespace synod::agent
