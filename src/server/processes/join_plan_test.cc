#include "server/processes/join_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synod::cli {
namespace {

using testing::HasSubstr;

JoinPlan plan_for(JoinWishes wishes, const std::string& config_node) {
  if (wishes.own_address.empty()) {
    wishes.own_address = "10.0.0.9";
  }
  wishes.tls = "/t";
  wishes.login_path = "/l";
  wishes.directory = "/d";
  wishes.data_dir = "/d/c1";
  wishes.zoo_config = "/d/c1/zoo.cfg";
  const auto members = coordinator::parse_members(config_node);
  EXPECT_TRUE(members);
  return plan_join(wishes, *members, "/usr/bin/synod");
}

constexpr const char* ensemble =
    "server.1=10.0.0.1:2888:3888:participant;;10.0.0.1:2181\n"
    "server.2=10.0.0.2:2888:3888:participant;;10.0.0.2:2181\n"
    "server.4=10.0.0.4:2888:3889:observer;;10.0.0.4:2181\n"
    "version=100000002";

TEST(JoinPlan, a_worker_knows_every_voter_and_no_login) {
  const JoinPlan plan = plan_for({}, ensemble);
  EXPECT_EQ(plan.zk, "zk://10.0.0.1:2181,10.0.0.2:2181/mesos?tls=/t");
  EXPECT_THAT(plan.settings,
              HasSubstr("SYNOD_IP=10.0.0.9\nSYNOD_ZK=" + plan.zk + "\nSYNOD_TLS=/t\n"));
  EXPECT_EQ(plan.zoo_config, "");
  ASSERT_EQ(plan.own.processes.size(), 1U);
  EXPECT_EQ(plan.own.processes[0].address, "10.0.0.9:5051");
}

TEST(JoinPlan, a_coordinator_takes_the_number_that_is_reserved_for_it) {
  const JoinPlan plan = plan_for({.own_address = "10.0.0.4", .coordinator = true}, ensemble);
  EXPECT_EQ(plan.number, 4U);
  EXPECT_EQ(plan.zk, "zk://10.0.0.1:2181,10.0.0.2:2181,10.0.0.4:2181/mesos?tls=/t&login=/l");
  EXPECT_THAT(plan.zoo_config,
              HasSubstr("server.4=10.0.0.4:2888:3888:participant;;10.0.0.4:2181\n"));
  const auto config = coordinator::parse_zoo_config(plan.zoo_config);
  ASSERT_TRUE(config);
  EXPECT_EQ(config->my_id, NodeId(4));
  EXPECT_EQ(config->servers.size(), 3U);
  EXPECT_TRUE(config->reconfig_enabled);
  EXPECT_EQ(plan.own.processes.size(), 4U);
}

TEST(JoinPlan, one_that_comes_back_keeps_its_number) {
  const JoinPlan plan = plan_for({.own_address = "10.0.0.2", .coordinator = true}, ensemble);
  EXPECT_THAT(plan.zoo_config, HasSubstr("myid=2\n"));
}

TEST(JoinPlan, a_zoo_cfg_that_is_there_is_not_written) {
  const JoinPlan plan =
      plan_for({.coordinator = true, .own_zoo_config = "/etc/own.cfg"}, "version=0");
  EXPECT_EQ(plan.zoo_config, "");
  EXPECT_THAT(plan.settings, HasSubstr("SYNOD_ZOO_CFG=/etc/own.cfg\n"));
  EXPECT_EQ(plan.own.processes.size(), 4U);
  EXPECT_TRUE(plan.own.files.empty());
}

TEST(JoinPlan, coordinators_speak_tls_alone) {
  const JoinPlan plan = plan_for({.coordinator = true}, "version=0");
  EXPECT_EQ(plan.zk, "zk://10.0.0.9:2181/mesos?tls=/t&login=/l");
  auto config = coordinator::parse_zoo_config(plan.zoo_config);
  ASSERT_TRUE(config) << config.error().message;
  ASSERT_TRUE(coordinator::complete_zoo_config(*config, std::nullopt));
  EXPECT_EQ(config->warning, "");
  EXPECT_FALSE(config->client_port.has_value());
  EXPECT_EQ(config->secure_client_port, std::optional<std::uint16_t>(2181));
  EXPECT_TRUE(config->peers_speak_tls);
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
  const JoinPlan plan = plan_for({.coordinator = true}, "version=0");
  const auto config = coordinator::parse_zoo_config(plan.zoo_config);
  ASSERT_TRUE(config);
  EXPECT_FALSE(config->standalone());
  ASSERT_EQ(config->servers.size(), 1U);
  EXPECT_EQ(config->servers[0].secure_client, (ports::HostPort{"10.0.0.9", 2181}));
}

}  // namespace
}  // namespace synod::cli
