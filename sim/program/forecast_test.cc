// A forecast that calls everything uncertain would pass each single seed.
#include <gtest/gtest.h>

#include "sim/placement/scenario.h"

namespace synod::sim::placement {
namespace {

TEST(Forecasts, most_are_certain_and_few_are_excused) {
  Tally tally;
  coordination::ScenarioOptions options;
  for (options.seed = 1; tally.all < 30; ++options.seed) {
    EXPECT_EQ(run_forecasts(options, &tally).findings, Findings()) << "seed " << options.seed;
  }
  EXPECT_LE(tally.uncertain * 2, tally.all);
  EXPECT_LE(tally.excused * 10, tally.all);
}

}  // namespace
}  // namespace synod::sim::placement
