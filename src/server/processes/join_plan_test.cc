#include "server/processes/join_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synod::cli {
namespace {

using testing::HasSubstr;
using testing::Not;

JoinPlan plan_for(JoinWishes wishes, const std::string& config_node) {
  if (wishes.own_address.empty()) {
    wishes.own_address = "10.0.0.9";
  }
  wishes.directory = "/d";
  wishes.data_dir = "/d/c1";
  wishes.zoo_config = "/d/c1/zoo.cfg";
  const auto members = coordinator::parse_members(config_node);
  EXPECT_TRUE(members);
  return plan_join(wishes, *members, "/usr/bin/synod");
}

constexpr const char* ensemble =
    "server.1=10.0.0.1:2888:3888:participant;10.0.0.1:2181\n"
    "server.2=10.0.0.2:2888:3888:participant;0.0.0.0:2182\n"
    "server.4=10.0.0.4:2888:3888:observer;10.0.0.4:2181\n"
    "version=100000002";

TEST(JoinPlan, an_agent_knows_every_voter) {
  const JoinPlan plan = plan_for({.through = {"one", 2181}, .through_host = "10.0.0.1"}, ensemble);
  EXPECT_EQ(plan.zk, "zk://10.0.0.1:2181,10.0.0.2:2182/mesos");
  EXPECT_EQ(plan_for({.through = {"proxy", 2181}, .through_host = "10.0.0.77"}, ensemble).zk,
            "zk://10.0.0.1:2181,10.0.0.2:2182,proxy:2181/mesos");
  EXPECT_THAT(plan.settings, HasSubstr("SYNOD_IP=10.0.0.9\nSYNOD_ZK=" + plan.zk + "\n"));
  EXPECT_EQ(plan.zoo_config, "");
  ASSERT_EQ(plan.own.processes.size(), 1U);
  EXPECT_EQ(plan.own.processes[0].address, "10.0.0.9:5051");
}

TEST(JoinPlan, a_reserved_number_is_kept_and_is_no_membership_yet) {
  const JoinWishes wishes{.through = {"10.0.0.1", 2181}, .coordinator = true};
  const JoinPlan first = plan_for(wishes, ensemble);
  EXPECT_FALSE(first.is_reserved);
  const JoinPlan again = plan_for(wishes, first.reservation + "\n" + ensemble);
  EXPECT_TRUE(again.is_reserved);
  EXPECT_FALSE(again.is_member);
  EXPECT_EQ(again.zoo_config, first.zoo_config);

  JoinWishes other = wishes;
  other.own_address = "10.0.0.8";
  EXPECT_EQ(plan_for(other, first.reservation + "\n" + ensemble).number, 5U);
  other.own_address = "10.0.0.4";
  EXPECT_TRUE(plan_for(other, ensemble).is_member) << "an observer stays one";
}

TEST(JoinPlan, lines_without_a_clients_port_have_that_of_the_one_that_was_named) {
  const JoinPlan plan = plan_for({.through = {"10.0.0.1", 21810}},
                                 "server.1=10.0.0.1:2888:3888:participant\n"
                                 "server.2=10.0.0.2:2888:3888:participant\nversion=0");
  EXPECT_EQ(plan.zk, "zk://10.0.0.1:21810,10.0.0.2:21810/mesos");
}

TEST(JoinPlan, a_cluster_of_one_machine_has_no_lines_and_is_reached_through_it) {
  EXPECT_EQ(plan_for({.through = {"10.0.0.1", 2181}}, "version=0").zk, "zk://10.0.0.1:2181/mesos");
}

TEST(JoinPlan, a_coordinator_takes_the_least_free_number) {
  const JoinPlan plan = plan_for(
      {.through = {"10.0.0.1", 2181}, .coordinator = true, .super = "super:secret"}, ensemble);
  EXPECT_EQ(plan.server_line, "server.3=10.0.0.9:2888:3888:participant;10.0.0.9:2181");
  EXPECT_FALSE(plan.is_member);
  EXPECT_EQ(plan.zk, "zk://10.0.0.1:2181,10.0.0.2:2182,10.0.0.9:2181/mesos");
  const auto config = coordinator::parse_zoo_config(plan.zoo_config);
  ASSERT_TRUE(config);
  EXPECT_EQ(config->my_id, NodeId(3));
  EXPECT_EQ(config->servers.size(), 4U);
  EXPECT_TRUE(config->reconfig_enabled);
  EXPECT_EQ(config->warning, "");
  EXPECT_THAT(plan.zoo_config, Not(HasSubstr("secret")));
  EXPECT_EQ(plan.own.processes.size(), 4U);
}

TEST(JoinPlan, one_that_comes_back_keeps_its_number) {
  const JoinPlan plan = plan_for(
      {.through = {"10.0.0.1", 2181}, .own_address = "10.0.0.2", .coordinator = true}, ensemble);
  EXPECT_TRUE(plan.is_member);
  EXPECT_THAT(plan.zoo_config, HasSubstr("myid=2\n"));
}

TEST(JoinPlan, a_voter_stays_one_and_its_zoo_cfg_is_not_written) {
  const JoinPlan plan = plan_for(
      {.through = {"10.0.0.1", 2181}, .own_address = "10.0.0.2", .own_zoo_config = "/etc/own.cfg"},
      ensemble);
  EXPECT_TRUE(plan.coordinator);
  EXPECT_EQ(plan.zoo_config, "");
  EXPECT_THAT(plan.settings, HasSubstr("SYNOD_ZOO_CFG=/etc/own.cfg\n"));
  EXPECT_EQ(plan.own.processes.size(), 4U);
  EXPECT_TRUE(plan.own.files.empty());
}

TEST(JoinPlan, a_coordinator_that_was_removed_is_no_reason_to_have_one) {
  const JoinPlan plan =
      plan_for({.through = {"10.0.0.1", 2181}, .own_zoo_config = "/d/c1/zoo.cfg"}, ensemble);
  EXPECT_FALSE(plan.coordinator);
}

TEST(JoinPlan, with_certificates_coordinators_speak_tls_alone) {
  const JoinPlan plan = plan_for({.through = {"10.0.0.9", 2181},
                                  .coordinator = true,
                                  .first = true,
                                  .super = "super:secret",
                                  .tls = "/t/h9.pem",
                                  .closed = true,
                                  .has_login = true,
                                  .login_path = "/d/login"},
                                 "version=0");
  EXPECT_EQ(plan.zk, "zk://10.0.0.9:2181/mesos?tls=/t/h9.pem&login=/d/login");
  EXPECT_THAT(plan.settings, HasSubstr("SYNOD_TLS=/t/h9.pem\n"));
  auto config = coordinator::parse_zoo_config(plan.zoo_config);
  ASSERT_TRUE(config) << config.error().message;
  ASSERT_TRUE(coordinator::complete_zoo_config(*config, std::nullopt));
  EXPECT_EQ(config->warning, "");
  EXPECT_FALSE(config->client_port.has_value());
  EXPECT_EQ(config->secure_client_port, std::optional<std::uint16_t>(2181));
  EXPECT_TRUE(config->peers_speak_tls);

  const std::string members = "server.1=10.0.0.1:2888:3888:participant;;10.0.0.1:2181\nversion=0";
  JoinWishes wishes{.through = {"10.0.0.1", 2181}, .tls = "/t", .closed = true, .login_path = "/l"};
  EXPECT_EQ(plan_for(wishes, members).zk, "zk://10.0.0.1:2181/mesos?tls=/t");
  wishes.has_login = true;
  EXPECT_EQ(plan_for(wishes, members).zk, "zk://10.0.0.1:2181/mesos?tls=/t&login=/l");
  wishes.closed = false;
  EXPECT_EQ(plan_for(wishes, members).zk, "zk://10.0.0.1:2181/mesos?login=/l");
}

TEST(JoinPlan, the_registry_has_a_login_that_zoo_cfg_does_not_tell) {
  const std::string login = registry_login("super:secret");
  EXPECT_TRUE(login.starts_with("synod:") && login.size() > 20) << login;
  EXPECT_EQ(login, registry_login("super:secret"));
  EXPECT_NE(login, registry_login("super:other"));
  EXPECT_EQ(login.find_first_of("/@?&+="), std::string::npos);
  EXPECT_EQ(login, registry_login(super_for_login(login, "fresh")));
  // As package/scripts/postinst makes it.
  EXPECT_EQ(login, "synod:1LTEX097j8Ys962KzhtoGFFgtM");
}

TEST(JoinPlan, the_first_founds_an_ensemble_that_can_grow) {
  const JoinPlan plan =
      plan_for({.through = {"10.0.0.9", 2181}, .coordinator = true, .first = true}, "version=0");
  const auto config = coordinator::parse_zoo_config(plan.zoo_config);
  ASSERT_TRUE(config);
  EXPECT_FALSE(config->standalone());
  ASSERT_EQ(config->servers.size(), 1U);
  EXPECT_EQ(config->servers[0].client, (ports::HostPort{"10.0.0.9", 2181}));
}

}  // namespace
}  // namespace synod::cli
