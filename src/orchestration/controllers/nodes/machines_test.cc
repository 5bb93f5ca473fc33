#include "orchestration/controllers/nodes/machines.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "platform/base/prng.h"

namespace synod::nodes {
namespace {

class Machines : public testing::Test {
 protected:
  Machines() { stored.overlay = "100.64.0.0/20"; }
  std::vector<std::string> track() { return track_machines(stored, agents, now, timers); }
  const Machine& at(const std::string& host) const { return stored.records.machines.at(host); }

  StoredNodes stored;
  std::vector<SeenAgent> agents;
  Instant now;
  Timers timers;
};

TEST_F(Machines, NodesOfAnEarlierReleaseKeepTheirSubnetsAndAConflictIsNamed) {
  agents = {{"10.1.0.1", {.agent = "a"}, true},
            {"10.2.0.1", {.agent = "b"}, true},
            {"10.3.0.15", {.agent = "c"}, false}};
  EXPECT_EQ(track(), std::vector<std::string>{"10.2.0.1"});
  EXPECT_EQ(at("10.1.0.1").subnet, "100.64.1.0/24");
  EXPECT_EQ(at("10.3.0.15").subnet, "100.64.15.0/24");
  agents[1].says.subnet = assigned_subnet(stored, "10.2.0.1");
  EXPECT_EQ(agents[1].says.subnet, "100.64.14.0/24");
  EXPECT_TRUE(track().empty());
}

TEST_F(Machines, AnotherRangeGivesEachNodeASubnetOfIt) {
  agents = {{"10.1.0.1", {.agent = "a"}, true},
            {"10.2.0.1", {.agent = "b", .subnet = "100.64.14.0/24"}, true}};
  EXPECT_TRUE(track().empty());
  for (const char* wrong :
       {"10.0.0.0/12", "10.87.0.0/16", "172.20.0.0/24", "240.0.0.0/8", "x", ""}) {
    EXPECT_FALSE(change_overlay(stored, wrong)) << wrong;
  }
  EXPECT_EQ(at("10.1.0.1").subnet, "100.64.1.0/24");
  EXPECT_TRUE(change_overlay(stored, "172.20.0.0/20"));
  track();
  EXPECT_EQ(at("10.1.0.1").subnet, "172.20.1.0/24");
  EXPECT_EQ(assigned_subnet(stored, "10.2.0.1"), "172.20.15.0/24");
}

TEST_F(Machines, AForgottenAgentCausesNoConflict) {
  agents = {{"10.1.0.1", {.agent = "a"}, true}};
  track();
  agents = {{"10.2.0.1", {.agent = "b"}, true}};
  EXPECT_TRUE(track().empty());
  EXPECT_EQ(at("10.2.0.1").subnet, "100.64.1.0/24");
}

TEST_F(Machines, AnIdOutlivesTheAgentAndTheAddress) {
  agents = {{"10.1.0.1", {.agent = "a"}, true}};
  track();
  const std::string id = at("10.1.0.1").id;
  agents[0].says.agent = "b";
  track();
  ASSERT_TRUE(add_machine(stored, "10.1.0.2"));
  agents[0].host = "10.1.0.2";
  track();
  agents[0] = {"10.1.0.1", {.agent = "b"}, false};  // as a new master's registry may have it
  track();
  EXPECT_EQ(hosts_called(stored.records, id), std::vector<std::string>{"10.1.0.2"});
  EXPECT_EQ(stored.records.machines.size(), 1U);
}

TEST_F(Machines, NoHistoryOfJoinsSharesOrChangesASubnet) {
  Prng prng(79);
  std::map<std::string, std::string> given;
  for (int step = 0; step < 2000 && !HasFailure(); ++step) {
    const std::string host = fmt::format("10.{}.0.{}", prng.below(6), prng.below(5));
    if (prng.chance(1, 20)) {
      stored.records.machines.clear();  // a master of 0.6.0 has written the znode
    } else if (given.erase(host) != 0) {
      std::erase_if(agents, [&host](const SeenAgent& one) { return one.host == host; });
    } else if (add_machine(stored, host)) {
      agents.push_back(
          {host, {.agent = std::to_string(step), .subnet = assigned_subnet(stored, host)}, true});
      given[host] = at(host).subnet;
    } else {
      EXPECT_EQ(stored.records.machines.size(), 16U);
    }
    now = now + Duration::seconds(1000);
    EXPECT_TRUE(track().empty());
    EXPECT_TRUE(decode_nodes(encode_nodes(stored)).value() == stored);
    std::set<std::string> subnets;
    for (const auto& [one, subnet] : given) {
      EXPECT_EQ(at(one).subnet, subnet);
      EXPECT_TRUE(subnets.insert(subnet).second);
    }
  }
}

}  // namespace
}  // namespace synod::nodes
