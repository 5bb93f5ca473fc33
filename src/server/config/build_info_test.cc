#include "server/config/build_info.h"

#include <gtest/gtest.h>

#include <regex>

namespace synod::cli {
namespace {

TEST(BuildInfo, MonitorsReadTheVersionAsZooKeepers) {
  EXPECT_EQ(zookeeper_version({"0.1.0", "255186d33aa1", 1797811500}),
            "3.10.0-synod-0.1.0-255186d33aa1, built on 12/21/2026 00:05 UTC");
  // What go-zookeeper's FLWSrvr accepts, the strictest of those known.
  const std::regex strict(
      R"([A-Za-z0-9.\-]+, built on \d\d/\d\d/\d\d\d\d \d\d:\d\d [A-Za-z0-9:+\-]+)");
  EXPECT_TRUE(std::regex_match(zookeeper_version(build_info()), strict))
      << zookeeper_version(build_info());
  EXPECT_GT(build_info().built_at_s, 1'700'000'000);
}

}  // namespace
}  // namespace synod::cli
