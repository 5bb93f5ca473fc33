#include "cli/apply/line_diff.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synod::cli {
namespace {

using testing::ElementsAre;

TEST(LineDiff, shows_changes_with_their_context) {
  EXPECT_THAT(line_diff("a\nb\n", "a\nb\n"), ElementsAre());
  EXPECT_THAT(line_diff("", "a\n"), ElementsAre("@@ line 1", "+ a"));
  EXPECT_THAT(
      line_diff("a\nb\nc\nd\ne\nf\ng\nh\n", "A\nb\nc\nd\ne\nf\ng\n"),
      ElementsAre("@@ line 1", "- a", "+ A", "  b", "  c", "@@ line 6", "  f", "  g", "- h"));
  EXPECT_THAT(line_diff("a\n", "a"),
              ElementsAre("@@ line 1", "- a", "+ a (no line break at the end)"));
}

}  // namespace
}  // namespace synod::cli
