#include "cli/client/logs.h"

#include <gtest/gtest.h>

namespace synod::cli {
namespace {

TEST(LastLines, are_counted_across_blocks) {
  std::uint64_t lines = 2;
  EXPECT_EQ(start_of_last_lines("a\nb\nc", &lines), 2U);
  lines = 3;
  EXPECT_EQ(start_of_last_lines("b\nc", &lines), std::nullopt);
  EXPECT_EQ(lines, 2U);
  EXPECT_EQ(start_of_last_lines("x\n\n", &lines), 2U);
}

}  // namespace
}  // namespace synod::cli
