#include "network/dataplane/policy_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "network/dataplane/policy_rules.h"

namespace synod::dataplane {
namespace {

class PolicyPlanTest : public testing::Test {
 protected:
  using Labels = std::map<std::string, std::string>;

  PolicyPlanTest() {
    put("@@namespace/pay", {{"user", "70001"}});
    put("@@namespace/shop", {{"user", "70000"}});
  }

  void put(const std::string& name, Labels labels) {
    table_.put({name, {}, std::move(labels)}, {});
  }

  void run(const std::string& app, const std::string& id, Labels labels = {}) {
    names::core::Instance instance;
    instance.id = id;
    instance.ports = {31005};
    table_.put({app, {{"", 5432}}, std::move(labels)}, {{id, instance}});
  }

  PolicyPlan plan(const std::vector<TaskNetwork>& tasks = {}) const {
    const auto uid_of = [](const std::string& user) {
      return user.starts_with('7') ? std::optional<std::uint32_t>(std::stoi(user)) : std::nullopt;
    };
    const auto address_of = [](const names::core::Row& row) {
      return row.app.ports.empty() ? "" : row.app.name;
    };
    return plan_policy(table_, tasks, {uid_of, address_of});
  }

  static bool lets_in(const PolicyPlan& made, std::size_t guard, const std::string& caller,
                      std::uint16_t port) {
    return admits(made, made.guards.at(guard), made.namespaces.at(caller), "", port);
  }

 private:
  names::core::Table table_;
};

TEST_F(PolicyPlanTest, UsersWhoseNumbersCollideGetDifferentOnes) {
  put("@@namespace/twin", {{"user", "98000"}});
  put("@@namespace/same", {{"user", "70000"}});
  const auto numbers = plan().namespaces;
  EXPECT_EQ(numbers.at("/same"), numbers.at("/shop"));
  EXPECT_NE(numbers.at("/twin"), numbers.at("/shop"));
  EXPECT_NE(numbers.at("/twin"), numbers.at("/pay"));
}

TEST_F(PolicyPlanTest, ARuleForAServicePortOpensItsHostPortAndNoOther) {
  run("shop/db", "db.1.a");
  put("@@allow/shop/db", {{"allow_from", "/pay:5432"}});
  const PolicyPlan made = plan({{"/shop/db", "70000", {"db.1.a"}, {31005, 31006}}});
  EXPECT_TRUE(lets_in(made, made.by_port.at(31005), "/pay", 31005));
  EXPECT_FALSE(lets_in(made, made.by_port.at(31006), "/pay", 31006));
  EXPECT_TRUE(lets_in(made, made.by_virtual_ip.at("shop/db"), "/pay", 5432));
}

TEST_F(PolicyPlanTest, ARuleWithoutPortsOpensNothingOfTheNeighbors) {
  run("shop/db", "db.1.a");
  run("shop/cache", "cache.1.b");
  put("@@allow/shop/db", {{"allow_from", "/pay"}});
  const PolicyPlan made = plan({{"/shop/db", "70000", {"db.1.a"}, {31005}}});
  EXPECT_FALSE(lets_in(made, made.by_user.at({70000, 70000}), "/pay", 6379));
  EXPECT_FALSE(lets_in(made, made.by_virtual_ip.at("shop/cache"), "/pay", 5432));
}

TEST_F(PolicyPlanTest, ListedCallersAndSharedNetworksAreRules) {
  run("shop/db", "db.1.a", {{"discovery.callers", "/pay/*"}});
  run("shop/site/web", "web.1.b", {{"discovery.names", "e:web"}, {"discovery.networks", "e=edge"}});
  run("pay/site/proxy", "p.1.c", {{"discovery.names", "e:p"}, {"discovery.networks", "e=edge"}});
  const PolicyPlan made = plan();
  EXPECT_TRUE(lets_in(made, made.by_virtual_ip.at("shop/db"), "/pay", 5432));
  EXPECT_TRUE(lets_in(made, made.by_virtual_ip.at("shop/site/web"), "/pay", 5432));
}

TEST_F(PolicyPlanTest, ATaskFromBeforeAccessControlBelongsToItsApp) {
  run("shop/db", "shop_db.1.5f3a1c22-7");
  const PolicyPlan made = plan({{"/", "", {"shop_db.1.5f3a1c22-7"}, {31005}, {"synod1"}}});
  EXPECT_EQ(made.interfaces.at("synod1"), made.namespaces.at("/shop"));
  EXPECT_TRUE(lets_in(made, made.by_port.at(31005), "/shop", 31005));
}

TEST_F(PolicyPlanTest, ATaskIsNoNodesProgramBeforeItsNamespaceIsListedOrAfterItsUserChanges) {
  const PolicyPlan made = plan({{"/new/web", "70002", {}, {}, {"synod1"}}, {"/shop/old", "7999"}});
  EXPECT_EQ(made.interfaces.at("synod1"), unknown_caller);
  EXPECT_EQ(made.users.at({70002, 70002}), unknown_caller);
  EXPECT_EQ(made.users.at({7999, 7999}), made.namespaces.at("/shop"));
}

TEST_F(PolicyPlanTest, AnEnsemblesUserIsGuardedWithoutATask) {
  run("shop/zk", "member.1.a");
  const PolicyPlan made = plan();
  EXPECT_FALSE(lets_in(made, made.by_user.at({70000, 70000}), "/pay", 31005));
}

TEST_F(PolicyPlanTest, TheTasksOfOtherMachinesChangeNoRule) {
  run("shop/db", "db.1.a");
  const std::string before = policy_rules(plan(), {});
  run("shop/db", "db.2.b");
  EXPECT_EQ(policy_rules(plan(), {}), before);
}

TEST(PolicyRules, DenialsAreReadFromNftsListing) {
  EXPECT_THAT(denials_in(R"(size 256
    elements = { 0x0000004d . 0x07000002 . 10.0.0.1 . 10.0.0.2 . 31001 expires 4m49s88ms,
                 0x00000000 . 0x04000003 . 10.9.0.2 . 10.0.0.2 . 80 timeout 5m expires 4m })"),
              testing::ElementsAre(Denial{77, 2, "10.0.0.1", "10.0.0.2", 31001},
                                   Denial{0, 0, "10.9.0.2", "10.0.0.2", 80}));
}

}  // namespace
}  // namespace synod::dataplane
