#include "orchestration/agent/runner/limits.h"

#include <gtest/gtest.h>

#include "orchestration/agent/runner/sandboxes.h"

namespace synod::agent {
namespace {

TEST(Limits, sizes_are_written_as_mesos_does) {
  EXPECT_EQ(size_text(0), "0B");
  EXPECT_EQ(size_text(1000), "1000B");
  EXPECT_EQ(size_text(64 << 20), "64MB");
  EXPECT_EQ(size_text(1536 << 10), "1536KB");
  EXPECT_EQ(size_text(3ULL << 30), "3GB");
}

TEST(Limits, a_limit_is_told_with_its_figures) {
  const core::LimitReached reached = disk_reached({}, 1536 << 10, 1 << 20);
  EXPECT_EQ(reached.message, "Disk usage (1536KB) exceeds quota (1MB)");
  ::mesos::v1::TaskStatus status;
  status.ParsePartialFromString(reached.status);
  EXPECT_EQ(status.reason(), ::mesos::v1::TaskStatus::REASON_CONTAINER_LIMITATION_DISK);
  ASSERT_EQ(status.limitation().resources_size(), 1);
  EXPECT_EQ(status.limitation().resources(0).name(), "disk");
  EXPECT_EQ(status.limitation().resources(0).scalar().value(), 1);
}

TEST(Limits, a_sandbox_stays_for_less_the_fuller_the_disk_is) {
  const SandboxesOptions options;  // a week, a tenth
  const auto days = [&options](std::uint64_t available) {
    return sandbox_age_max(options, ports::Space{100, available}).seconds() / 8640;
  };
  EXPECT_EQ(days(100), 63);  // in tenths
  EXPECT_EQ(days(60), 35);
  EXPECT_EQ(days(10), 0);
  EXPECT_EQ(days(0), 0);
  // The same by files, where these are scarcer.
  EXPECT_EQ(sandbox_age_max(options, ports::Space{100, 100, 1000, 600}).seconds() / 8640, 35);
  EXPECT_EQ(sandbox_age_max(options, ports::Space{100, 100, 0, 0}).seconds() / 8640, 63);
}

TEST(Limits, a_disk_without_room_for_files_is_full) {
  EXPECT_EQ(why_full(ports::Space{1000, 500, 100'000, 50'000}, 100), "");
  EXPECT_EQ(why_full(ports::Space{1000, 500, 0, 0}, 100), "");  // not counted there
  EXPECT_NE(why_full(ports::Space{1000, 99, 100'000, 50'000}, 100).find("almost full"),
            std::string::npos);
  EXPECT_NE(why_full(ports::Space{1000, 500, 100'000, 1'999}, 100).find("inodes"),
            std::string::npos);
  EXPECT_NE(why_full(ports::Space{1000, 500, 400, 19}, 100).find("inodes"), std::string::npos);
  EXPECT_EQ(why_full(ports::Space{1000, 500, 400, 20}, 100), "");
}

}  // namespace
}  // namespace synod::agent
