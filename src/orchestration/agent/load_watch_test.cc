#include "orchestration/agent/load_watch.h"

#include <gtest/gtest.h>

namespace synod::agent {
namespace {

TEST(LoadWatch, each_threshold_is_for_its_own_average_and_may_be_reached) {
  Oversubscription options;
  EXPECT_EQ(why_overloaded(options, "99.00 99.00 99.00 2/345 6789\n"), std::nullopt);
  options.load_5min_max = 6;
  options.load_15min_max = 4;
  EXPECT_EQ(why_overloaded(options, "99.00 6.00 4.00 2/345 6789\n"), std::nullopt);
  EXPECT_EQ(why_overloaded(options, "0.00 6.25 0.00 2/345 6789\n"),
            "Container preempted: the machine's load over 5 minutes is 6.25, above 6");
  EXPECT_EQ(why_overloaded(options, "0.00 5.00 4.50 2/345 6789\n"),
            "Container preempted: the machine's load over 15 minutes is 4.5, above 4");
  EXPECT_EQ(why_overloaded(options, ""), std::nullopt);
}

}  // namespace
}  // namespace synod::agent
