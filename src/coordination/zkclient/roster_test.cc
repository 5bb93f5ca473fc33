#include "coordination/zkclient/roster.h"

#include <gtest/gtest.h>

namespace synod::zkclient {
namespace {

std::string servers(const std::string& config, const ports::Address& present = {"10.0.0.9", 2181},
                    bool by_tls = false) {
  std::string text;
  for (const ports::HostPort& server : servers_of_config(config, present, by_tls)) {
    text += (text.empty() ? "" : " ") + ports::to_string(server);
  }
  return text;
}

TEST(RosterTest, reads_where_clients_reach_each_voter) {
  EXPECT_EQ(servers("server.1=10.0.0.1:2888:3888:participant;10.0.0.1:2181\n"
                    "server.2=two:2888:3888:participant;0.0.0.0:2182\n"
                    "server.3=three:2888:3888:participant;2183\n"
                    "server.4=[fd00::4]:2888:3888:participant;[::]:2184\n"
                    "server.5=10.0.0.5:2888:3888:observer;10.0.0.5:2181\n"
                    "server.6=10.0.0.6:2888:3888\n"
                    "version=100000002"),
            "10.0.0.1:2181 two:2182 three:2183 [fd00::4]:2184 10.0.0.6:2181");
}

TEST(RosterTest, a_line_without_a_port_for_clients_has_that_of_the_present_server) {
  EXPECT_EQ(servers("server.1=a:1:2:participant\nserver.2=b:1:2:participant\nversion=0",
                    {"10.0.0.1", 21810}),
            "a:21810 b:21810");
  EXPECT_EQ(servers("server.1=a:1:2:participant\nserver.2=a:3:4:participant\n"
                    "server.3=b:1:2:participant\nversion=0"),
            "b:2181");
  EXPECT_EQ(servers("version=0"), "");
  EXPECT_EQ(servers(""), "");
  EXPECT_EQ(servers("server.1=;;\nserver.2\nserver.3=[::1\nnonsense"), "");
}

TEST(RosterTest, loopback_addresses_are_for_those_on_the_same_machine) {
  const std::string config =
      "server.1=127.0.0.1:1:2:participant;127.0.0.1:2181\n"
      "server.2=localhost:1:2:participant;2182\nserver.3=h:1:2:participant;127.0.0.1:2183\n";
  EXPECT_EQ(servers(config), "");
  EXPECT_EQ(servers(config, {"127.0.0.1", 2181}), "127.0.0.1:2181 localhost:2182 127.0.0.1:2183");
}

TEST(RosterTest, who_speaks_tls_takes_the_second_address_or_the_present_port) {
  EXPECT_EQ(servers("server.1=a:1:2:participant;2181;2281\nserver.2=b:1:2:participant;;0.0.0.0:22\n"
                    "server.3=c:1:2:participant;2181\n",
                    {"10.0.0.1", 2281}, true),
            "a:2281 b:22 c:2281");
}

}  // namespace
}  // namespace synod::zkclient
