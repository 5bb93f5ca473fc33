#include "network/dataplane/tunnel_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "network/names/core/tunnel_keys.h"
#include "platform/base/text/base64.h"

namespace synod::dataplane {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Key;
using testing::Not;

std::string announced_key(char letter) { return text::to_base64url(std::string(32, letter)); }

class TunnelPlanTest : public testing::Test {
 protected:
  // An empty key: none.
  void list(const std::string& id, const std::string& address, const std::string& key) {
    names::core::App row{"@agent/" + id, {}, {}};
    if (!key.empty()) {
      row.labels[names::core::tunnel_key_label(id)] = key;
    }
    names::core::Instance agent;
    agent.id = agent.host = id;
    agent.address = address;
    table_.put(row, {{id, agent}});
  }

  void list_as_unreachable(std::map<std::string, std::string> labels) {
    table_.put({names::core::unreachable_keys_row, {}, std::move(labels)}, {});
  }

  TunnelPlan plan_of(const std::string& machine, char key) const {
    return plan_tunnel(table_, {machine, announced_key(key), "", {}});
  }

 private:
  names::core::Table table_;
};

TEST_F(TunnelPlanTest, OnlyPairsWithAnOldNodeUsePlaintext) {
  list("a", "10.0.0.1", announced_key('a'));
  list("b", "10.0.0.2", announced_key('b'));
  list("c", "10.0.0.3", "");
  const TunnelPlan plan = plan_of("10.0.0.1", 'a');
  EXPECT_THAT(plan.encrypted, ElementsAre("10.0.0.2"));
  EXPECT_THAT(plan.plaintext, ElementsAre("10.0.0.3"));
  EXPECT_EQ(plan.keys.at("10.0.0.2"), text::to_base64(std::string(32, 'b')));
}

TEST_F(TunnelPlanTest, AnUpgradedNodeAcceptsTheTunnelBeforeItSendsThere) {
  list("a", "10.0.0.1", "");
  list("b", "10.0.0.2", announced_key('b'));
  const TunnelPlan plan = plan_of("10.0.0.1", 'a');
  EXPECT_TRUE(plan.is_listed_without_key);
  EXPECT_THAT(plan.plaintext, ElementsAre("10.0.0.2"));
  EXPECT_THAT(plan.keys, ElementsAre(Key("10.0.0.2")));
  EXPECT_THAT(plan_of("10.0.0.2", 'b').plaintext, ElementsAre("10.0.0.1"));
}

TEST_F(TunnelPlanTest, ANodeThatIsNotListedSendsNoPlaintext) {
  list("b", "10.0.0.2", announced_key('b'));
  const TunnelPlan plan = plan_of("10.0.0.1", 'a');
  EXPECT_THAT(plan.encrypted, ElementsAre("10.0.0.2"));
  EXPECT_THAT(plan.plaintext, IsEmpty());
}

TEST_F(TunnelPlanTest, AKeyThatCannotBeUsedIsNoReasonForPlaintext) {
  list("b", "10.0.0.2", "'; reboot #");
  list("c", "10.0.0.3", announced_key('a'));
  list("d", "10.0.0.4", announced_key('d'));
  list("e", "10.0.0.5", announced_key('d'));
  const TunnelPlan plan = plan_of("10.0.0.1", 'a');
  EXPECT_THAT(plan.encrypted, ElementsAre("10.0.0.2", "10.0.0.3", "10.0.0.4", "10.0.0.5"));
  EXPECT_THAT(plan.keys, ElementsAre(Key("10.0.0.4")));
}

TEST_F(TunnelPlanTest, AMachineHasTheKeyOfAnyOfItsAgents) {
  list("b1", "10.0.0.2", "");
  list("b2", "10.0.0.2", announced_key('b'));
  list("b3", "10.0.0.2", "");
  list("local", "127.0.0.1", "");
  list("named", "'h7'", "");
  const TunnelPlan plan = plan_of("10.0.0.1", 'a');
  EXPECT_THAT(plan.encrypted, ElementsAre("10.0.0.2"));
  EXPECT_THAT(plan.plaintext, IsEmpty());
}

TEST_F(TunnelPlanTest, AnUnreachableNodeStaysAPeerUnlessItWasReplaced) {
  list("c2", "10.0.0.3", announced_key('n'));
  list_as_unreachable(
      {{"b", "10.0.0.2 " + announced_key('b')}, {"c1", "10.0.0.3 " + announced_key('c')}});
  const TunnelPlan plan = plan_of("10.0.0.1", 'a');
  EXPECT_THAT(plan.encrypted, ElementsAre("10.0.0.2", "10.0.0.3"));
  EXPECT_EQ(plan.keys.at("10.0.0.2"), text::to_base64(std::string(32, 'b')));
  EXPECT_EQ(plan.keys.at("10.0.0.3"), text::to_base64(std::string(32, 'n')));
}

TEST_F(TunnelPlanTest, ThePortsOfOtherNodesTasksLeadIntoTheTunnel) {
  list("b", "10.0.0.2", tunnel_announcement({"", announced_key('b'), "", {{20000, 20003}}}));
  const TunnelPlan plan = plan_of("10.0.0.1", 'a');
  EXPECT_THAT(plan.keys, ElementsAre(Key("10.0.0.2")));
  EXPECT_THAT(tunnel_rules(plan), HasSubstr("pref 8482 dport 20000-20003 lookup 8488\n"));
}

TEST(TunnelRules, TheServersStayOutsideWhateverPortsTasksHave) {
  const std::string rules = tunnel_rules(plan_tunnel({}, {"10.0.0.1", "", "", {{0, 65535}}}));
  EXPECT_THAT(rules, HasSubstr("pref 8481 sport 2888 goto 8483\n"));
  EXPECT_THAT(rules, HasSubstr("pref 8482 dport 1-65534 lookup 8488\n"));
  EXPECT_THAT(rules, Not(HasSubstr("65535")));
}

}  // namespace
}  // namespace synod::dataplane
