#include "network/dataplane/coordinator_health.h"

#include <gtest/gtest.h>

namespace synod::dataplane {
namespace {

using Servers = std::vector<ports::HostPort>;

Instant at_ms(std::int64_t millis) { return Instant() + Duration::millis(millis); }

TEST(CoordinatorHealth, ClientsLeaveACoordinatorThatStaysDown) {
  const std::vector<CoordinatorState> all = {{{"h1", 2181}, true, at_ms(0)},
                                             {{"h2", 2181}, false, at_ms(5000)}};
  EXPECT_EQ(usable_coordinators(all), Servers{all[0].server});
  EXPECT_EQ(failed_coordinators(all, at_ms(5250)), Servers());
  EXPECT_EQ(failed_coordinators(all, at_ms(5500)), Servers{all[1].server});
}

TEST(CoordinatorHealth, ClientsStayThroughAnOutageOfAll) {
  std::vector<CoordinatorState> all = {{{"h1", 2181}, false, at_ms(0)},
                                       {{"h2", 2181}, false, at_ms(0)}};
  EXPECT_EQ(usable_coordinators(all).size(), 2U);
  EXPECT_EQ(failed_coordinators(all, at_ms(9000)), Servers());
  all[0] = {all[0].server, true, at_ms(9000)};
  EXPECT_EQ(failed_coordinators(all, at_ms(9500)), Servers());
}

}  // namespace
}  // namespace synod::dataplane
