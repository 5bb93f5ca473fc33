#include "orchestration/controllers/duties/core/ingress_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synod::duties {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

IngressNodes two_and_a_spare() {
  IngressNodes nodes;
  for (const std::string n : {"1", "2", "3"}) {
    nodes[n] = {.name = "h" + n, .is_control_plane = n != "3", .is_spare = n == "3"};
    nodes[n].report = {true, true, true, n == "1", {"10.0.0." + n + "/24"}};
  }
  return nodes;
}

TEST(IngressPlan, AReplacedNodeStaysAPeerUntilItIsRemoved) {
  IngressNodes nodes = two_and_a_spare();
  IngressSetting setting = choose_hosts({true, "10.0.0.200"}, nodes);
  EXPECT_THAT(setting.hosts, ElementsAre("1", "2"));
  nodes["1"] = {"h1"};
  nodes["3"].is_control_plane = true;
  setting = choose_hosts(setting, nodes);
  EXPECT_THAT(setting.hosts, ElementsAre("2", "3"));
  EXPECT_THAT(setting.peers, ElementsAre("1", "2", "3"));
  nodes.erase("1");
  EXPECT_THAT(choose_hosts(setting, nodes).peers, ElementsAre("2", "3"));
}

TEST(IngressPlan, ANodeWithoutAnAgentKeepsItsIngress) {
  IngressNodes nodes = two_and_a_spare();
  nodes["3"].attributes = std::set<std::string>{"edge:yes"};
  const IngressSetting setting = choose_hosts({true, "", "edge:yes"}, nodes);
  nodes["3"].attributes.reset();
  EXPECT_THAT(choose_hosts(setting, nodes).hosts, ElementsAre("3"));
  nodes["3"].attributes.emplace();
  EXPECT_THAT(choose_hosts(setting, nodes).hosts, ElementsAre());
}

TEST(IngressPlan, RefusesWhatCannotWork) {
  IngressNodes nodes = two_and_a_spare();
  const auto why = [&nodes](const char* address) {
    return why_refused(choose_hosts({true, address}, nodes), nodes);
  };
  EXPECT_EQ(why("10.0.0.200"), "");
  EXPECT_THAT(why("10.0.0.3"), HasSubstr("belongs to h3"));
  for (const char* address : {"10.0.1.9", "10.0.0.0", "10.0.0.255", "10.0.0.010", "10.0.0", "x"}) {
    EXPECT_THAT(why(address), HasSubstr("is on no network")) << address;
  }
  nodes["2"].report->has_keepalived = false;
  EXPECT_THAT(why("10.0.0.200"), HasSubstr("h2 lacks keepalived"));
  EXPECT_EQ(why(""), "");
}

TEST(IngressPlan, ANewAddressWaitsForTheProbeOfEachHost) {
  IngressNodes nodes = two_and_a_spare();
  const IngressSetting setting = choose_hosts({true, "10.0.0.200"}, nodes);
  const auto why = [&] { return why_taken(setting, nodes).value_or("waits"); };
  EXPECT_EQ(why(), "") << "agents of 0.7.0 do not probe";
  for (auto& [host, node] : nodes) {
    node.report->macs = {"mac" + host};
  }
  nodes["1"].report->probe.emplace();
  EXPECT_EQ(why(), "waits");
  nodes["2"].report->probe = {.holders = {"mac3"}};
  EXPECT_EQ(why(), "");
  nodes["2"].report->probe = {.holders = {"mac3", "printer"}};
  EXPECT_THAT(why(), HasSubstr("belongs to the machine printer"));
  nodes["1"].report->probe = {.is_name_server = true};
  EXPECT_THAT(why(), HasSubstr("is a name server of h1"));
}

TEST(IngressPlan, ExactlyOneNodeHoldsTheAddress) {
  IngressNodes nodes = two_and_a_spare();
  const IngressSetting setting = choose_hosts({true, "10.0.0.200"}, nodes);
  EXPECT_EQ(ingress_problem(setting, nodes), "");
  nodes["2"].report->holds_address = true;
  EXPECT_THAT(ingress_problem(setting, nodes), HasSubstr("h1 and h2 each hold"));
  nodes["1"].report->holds_address = nodes["2"].report->holds_address = false;
  EXPECT_THAT(ingress_problem(setting, nodes), HasSubstr("no node holds"));
}

TEST(CutOffWatch, YieldsOnlyWhileTheMajorityHoldsTheAddress) {
  CutOffWatch watch;
  const auto yields_after = [&watch](int ticks, bool is_claimed, bool is_held) {
    for (int i = 0; i < ticks; ++i) {
      watch.on_tick(is_claimed, is_held);
    }
    return watch.must_yield();
  };
  EXPECT_FALSE(yields_after(100, false, false)) << "the last survivor";
  EXPECT_FALSE(yields_after(100, false, true)) << "neither side has a quorum";
  EXPECT_FALSE(yields_after(3, true, true));
  watch.on_order();
  EXPECT_FALSE(yields_after(3, true, true));
  EXPECT_TRUE(yields_after(1, true, true));
  EXPECT_TRUE(yields_after(100, false, true)) << "the holder has lost its quorum, but serves";
  EXPECT_TRUE(yields_after(5, false, false));
  EXPECT_FALSE(yields_after(1, false, false)) << "the holder is gone";
}

TEST(IngressPlan, AWorkerCannotGiveItselfTheKeys) {
  IngressNodes nodes = two_and_a_spare();
  nodes["4"].attributes = std::set<std::string>{"edge:yes"};
  IngressSetting setting = choose_hosts({true, "", "edge:yes"}, nodes);
  nodes["1"].attributes = nodes["5"].attributes = nodes["4"].attributes;
  EXPECT_THAT(choose_hosts(setting, nodes).hosts, ElementsAre("1", "4", "5"));
  setting.is_exclusive = true;
  EXPECT_THAT(choose_hosts(setting, nodes).hosts, ElementsAre("1", "4"));
}

TEST(IngressPlan, AnIngressThatWasStartedByHandIsNoticed) {
  IngressNodes nodes = two_and_a_spare();
  EXPECT_FALSE(has_all_ingresses(choose_hosts({true}, nodes), nodes));
  nodes["3"].report = IngressReport();
  EXPECT_TRUE(has_all_ingresses(choose_hosts({true}, nodes), nodes));
}

}  // namespace
}  // namespace synod::duties
