#include "orchestration/master/views/coordinator_watch.h"

#include <gtest/gtest.h>

namespace synod::master {
namespace {

// What is told of two servers in these states, in turn.
class CoordinatorWatchTest : public testing::Test {
 protected:
  std::string see(const std::string& first, const std::string& second) {
    std::vector<CoordinatorView> servers(2);
    servers[0].endpoint = {"c", 1};
    servers[0].state = first;
    servers[1].endpoint = {"c", 2};
    servers[1].state = second;
    std::string text;
    for (const Happening& happening : watch_.see(servers, WallTime{7})) {
      text += happening.kind + " " + happening.text.substr(12, 3) + "; ";
    }
    return text;
  }

  CoordinatorWatch watch_;
};

TEST_F(CoordinatorWatchTest, tells_who_is_lost_who_leads_and_who_is_back) {
  EXPECT_EQ(see("leader", "follower"), "") << "that is how they were";
  EXPECT_EQ(see("unreachable", "electing"), "") << "once may be chance";
  EXPECT_EQ(see("unreachable", "leader"), "coordinator_lost c:1; coordinator_leads c:2; ");
  EXPECT_EQ(see("unreachable", "leader"), "");
  EXPECT_EQ(see("follower", "leader"), "coordinator_back c:1; ");
  EXPECT_EQ(see("unreachable", "leader"), "");
  EXPECT_EQ(see("follower", "leader"), "");
  EXPECT_EQ(see("leader", "follower"), "coordinator_leads c:1; ");
}

}  // namespace
}  // namespace synod::master
