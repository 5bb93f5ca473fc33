#include "coordination/coordinator/config/zoo_config.h"

#include <gtest/gtest.h>

#include "coordination/coordinator/edge/options.h"
#include "coordination/coordinator/node.h"
#include "platform/base/prng.h"

namespace synod::coordinator {
namespace {

std::string error_of(const std::string& text) {
  const Result<ZooConfig> config = parse_zoo_config(text);
  return config ? "no error" : config.error().message;
}

TEST(ZooConfig, MetricsListenWhereTheyAreTold) {
  const std::string all = "dataDir=/d\nclientPort=2181\nmetricsProvider.httpPort=7000\n";
  EXPECT_EQ(parse_zoo_config(all)->metrics_address, parse_zoo_config(all)->admin_address);
  const Result<ZooConfig> told =
      parse_zoo_config(all + "metricsProvider.httpHost=127.0.0.1\nadmin.serverAddress=10.0.0.1\n");
  ASSERT_TRUE(told) << told.error().message;
  EXPECT_EQ(told->metrics_address, "127.0.0.1");
  EXPECT_EQ(told->admin_address, "10.0.0.1");
  EXPECT_EQ(told->warning, "");
}

TEST(ZooConfig, SampleFileOfThree) {
  Result<ZooConfig> config = parse_zoo_config(
      "# comment\n"
      "tickTime = 2000\r\n"
      "initLimit:10\n"
      "syncLimit 5\n"
      "dataDir=/var/lib/\\\n"
      "  zookeeper\n"
      "clientPort=2181\n"
      "server.2=[::1]:2888:3888:observer\n"
      "server.1=zoo1:2888:3888;2182\n"
      "server.3=zoo3:2888:3888:participant;10.0.0.3:2181\n"
      "autopurge.purgeInterval=1\n"
      "admin.serverPort=8081\n"
      "leaderServes=yes\n"
      "zookeeper.skipACL=yes\n"
      "4lw.commands.whitelist=stat, ruok\n");
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config->tick_ms, 2000);
  EXPECT_EQ(config->data_dir, "/var/lib/zookeeper");
  EXPECT_EQ(config->data_log_dir, "/var/lib/zookeeper");
  EXPECT_EQ(config->session_timeout_ms_min, 4000);
  EXPECT_EQ(config->session_timeout_ms_max, 40000);
  EXPECT_TRUE(config->skip_acl);
  EXPECT_EQ(config->four_letter_words, (std::set<std::string>{"ruok", "stat"}));
  EXPECT_EQ(config->warning, "these keys have no effect here: leaderServes");
  EXPECT_EQ(config->purge_interval_hours, 1U);
  EXPECT_EQ(config->snapshots_retained, 2U);
  EXPECT_EQ(config->admin_port, std::optional<std::uint16_t>(8081));
  EXPECT_FALSE(config->metrics_port.has_value());
  ASSERT_EQ(config->servers.size(), 3U);
  EXPECT_EQ(config->servers[0].client->port, 2182);
  EXPECT_EQ(config->servers[1].peer.host, "::1");
  EXPECT_TRUE(config->servers[1].observer);
  EXPECT_EQ(config_node_text(*config),
            "server.1=zoo1:2888:3888:participant;0.0.0.0:2182\n"
            "server.2=[::1]:2888:3888:observer\n"
            "server.3=zoo3:2888:3888:participant;10.0.0.3:2181\n"
            "version=0");

  EXPECT_EQ(
      parse_zoo_config("dataDir=/d\nclientPort=1\n4lw.commands.whitelist=*,rouk,zzzz")->warning,
      "4lw.commands.whitelist contains unknown commands: rouk (ruok?), zzzz");

  ZooConfig third = *config;
  EXPECT_TRUE(complete_zoo_config(third, "3\n"));
  EXPECT_EQ(third.client_port_address, "10.0.0.3");
  EXPECT_EQ(edge_options(third, 0).self, NodeId(3));
  ZooConfig first = *config;
  EXPECT_EQ(complete_zoo_config(first, "1").error().message,
            "clientPort is 2181, but server.1 says 2182");
  ZooConfig nobody = *config;
  EXPECT_EQ(complete_zoo_config(nobody, std::nullopt).error().message,
            "/var/lib/zookeeper/myid is missing: it identifies which server.N this is");
  EXPECT_EQ(complete_zoo_config(nobody, "7").error().message,
            "there is no server.7 line for this server");
}

TEST(ZooConfig, GroupsAndWeightsMakeTheQuorum) {
  Result<ZooConfig> config = parse_zoo_config(
      "dataDir=/d\nclientPort=2181\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n"
      "server.4=d:1:2:OBSERVER\ngroup.1=1:2\ngroup.7=3\nweight.2=0\n");
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config_node_text(*config),
            "server.1=a:1:2:participant\nserver.2=b:1:2:participant\nserver.3=c:1:2:participant\n"
            "server.4=d:1:2:observer\ngroup.1=1:2\ngroup.7=3\n"
            "weight.1=1\nweight.2=0\nweight.3=1\nweight.4=1\nversion=0");
  ASSERT_TRUE(complete_zoo_config(*config, "4"));
  const EngineOptions options = engine_options(*config);
  const paxos::Membership members(options.members);
  const auto has = [](std::uint32_t a, std::uint32_t b) {
    return [a, b](const paxos::Member& m) { return m.node == NodeId(a) || m.node == NodeId(b); };
  };
  EXPECT_TRUE(members.quorum_of_all(has(1, 3)));
  EXPECT_FALSE(members.quorum_of_all(has(1, 2)));
  EXPECT_FALSE(members.quorum_of_all(has(2, 3)));
  EXPECT_TRUE(edge_options(*config, 0).observer);
}

TEST(ZooConfig, TheLineOfTheServerCountsMoreThanItsPeerType) {
  Result<ZooConfig> config = parse_zoo_config(
      "dataDir=/d\nclientPort=2181\nserver.1=a:1:2\nserver.2=b:1:2:observer\nweight.1=3\n"
      "peerType=observer\n");
  ASSERT_TRUE(config) << config.error().message;
  ASSERT_TRUE(complete_zoo_config(*config, "1"));
  EXPECT_FALSE(edge_options(*config, 0).observer);
  EXPECT_EQ(config->warning,
            "weights have no effect without groups; peerType differs from the line of server.1, "
            "which takes precedence");
}

// Files that others wrote: images put their own server.1 above the real ones, ordinals begin with
// 0.
TEST(ZooConfig, LinesAreReadAsZooKeeperReadsThem) {
  Result<ZooConfig> twice = parse_zoo_config(
      "dataDir=/d # data\nclientPort=2181\nserver.1=a:1:2;2181\nserver.1=0.0.0.0:1:2;2181\n");
  ASSERT_TRUE(twice) << twice.error().message;
  EXPECT_EQ(config_node_text(*twice), "server.1=0.0.0.0:1:2:participant;0.0.0.0:2181\nversion=0");
  EXPECT_EQ(twice->data_dir, "/d # data");
  EXPECT_EQ(twice->warning,
            "line 1: the value of dataDir is the whole rest of the line: /d # data; line 4: "
            "server.1 appears twice: the last line takes effect");

  Result<ZooConfig> zero = parse_zoo_config(
      "dataDir=/d\nclientPort=1\nserver.0=a:1:2\nserver.1=b:1:2\ngroup.1=0:1\nweight.0=2\n");
  ASSERT_TRUE(zero) << zero.error().message;
  ASSERT_TRUE(complete_zoo_config(*zero, "0"));
  EXPECT_NE(*zero->my_id, NodeId());
  EXPECT_EQ(zero->find_server(*zero->my_id)->peer.host, "a");
  EXPECT_EQ(zero->find_server(*zero->my_id)->weight, 2U);
  EXPECT_NE(config_node_text(*zero).find("server.0=a:1:2:participant\n"), std::string::npos);
  EXPECT_NE(config_node_text(*zero).find("group.1=0:1\n"), std::string::npos);
}

TEST(ZooConfig, FilesAsPeopleSaveThem) {
  const auto port_of = [](const std::string& text) {
    const Result<ZooConfig> config = parse_zoo_config(text);
    return config ? std::to_string(config->client_port.value_or(0)) + config->data_dir
                  : config.error().message;
  };
  EXPECT_EQ(port_of("\xef\xbb\xbf"
                    "clientPort=2181\r\ndataDir=/d\r\n"),
            "2181/d");
  EXPECT_EQ(port_of("clientPort=2181\rdataDir=/d\r"), "2181/d");
  std::string wide = "\xff\xfe";
  for (const char c : std::string("clientPort=2181\r\ndataDir=/d\r\n")) {
    wide += c;
    wide += '\0';
  }
  EXPECT_EQ(port_of(wide), "2181/d");
  EXPECT_EQ(port_of("clientport=2181\ndatadir=/d\n"),
            "dataDir is missing (these keys are unknown and have no effect: clientport "
            "(clientPort?), datadir (dataDir?))");
  EXPECT_EQ(port_of("clientPort=\"2181\"\ndataDir=/d\n"),
            "line 1: clientPort: expected a number from 0 to 65535, found \"\"2181\"\"");
}

TEST(ZooConfig, LimitsAreDividedAmongServersAndEdges) {
  Result<ZooConfig> config = parse_zoo_config(
      "dataDir=/d\nclientPort=2181\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n"
      "globalOutstandingLimit=1000\nsynod.stateLimit=3G\n");
  ASSERT_TRUE(config) << config.error().message;
  ASSERT_TRUE(complete_zoo_config(*config, "1"));
  EXPECT_EQ(config->state_limit_bytes, std::uint64_t{3} << 30);
  const EdgeOptions one = edge_options(*config, 0);
  const EdgeOptions of_four = edge_options(*config, 0, 4);
  EXPECT_EQ(one.state_limit_bytes, std::uint64_t{3} << 30);
  EXPECT_EQ(one.shares.requests_max, 500U);
  EXPECT_EQ(of_four.shares.requests_max, 125U);
  EXPECT_EQ(one.shares.held_bytes_max, 4 * of_four.shares.held_bytes_max);
  // What all edges of all servers have at the leader fits into its queue.
  for (const EdgeOptions& edge : {one, of_four}) {
    const std::size_t edges = edge.shares.held_bytes_max == one.shares.held_bytes_max ? 1 : 4;
    EXPECT_LE(3 * edges * (edge.shares.total_in_flight_bytes_max + edge.frame_size_bytes_max),
              LeaderQueueOptions{}.queue_bytes_max);
  }
  EXPECT_EQ(error_of("dataDir=/d\nsynod.stateLimit=lots\n"),
            "line 2: synod.stateLimit: expected bytes, or a number with the suffix K, M or G, "
            "found \"lots\"");
}

TEST(ZooConfig, LeasesAreNoLongerThanAnElectionWaits) {
  EXPECT_EQ(parse_zoo_config("dataDir=/d\n").value().lease_ms, 0);
  EXPECT_EQ(parse_zoo_config("dataDir=/d\nsynod.leaseMs=200\n").value().lease_ms, 200);
  EXPECT_EQ(error_of("dataDir=/d\nsynod.leaseMs=600\ntickTime=500\n"),
            "synod.leaseMs: expected 0 (none), or 30 to 500 with tickTime=500, found 600");
  EXPECT_EQ(error_of("dataDir=/d\nsynod.leaseMs=29\n"),
            "synod.leaseMs: expected 0 (none), or 30 to 1000 with tickTime=3000, found 29");
}

TEST(ZooConfig, StandaloneNeedsNoId) {
  Result<ZooConfig> config = parse_zoo_config("dataDir=/d\nclientPort=0\n");
  ASSERT_TRUE(config);
  EXPECT_TRUE(complete_zoo_config(*config, std::nullopt));
  EXPECT_EQ(config->my_id, NodeId(1));
  EXPECT_EQ(config->session_timeout_ms_min, 6000);
}

TEST(ZooConfig, ErrorsNameTheLineAndWhatIsExpected) {
  EXPECT_EQ(error_of("clientPort=1\n"), "dataDir is missing");
  EXPECT_EQ(error_of("dataDir=/d\n\nclientPort=x\n"),
            "line 3: clientPort: expected a number from 0 to 65535, found \"x\"");
  EXPECT_EQ(error_of("dataDir=/d\nserver.256=a:1:2\n"),
            "line 2: server.256: a server id must be from 0 to 255");
  EXPECT_EQ(error_of("dataDir=/d\nserver.1=a:1\n"),
            "line 2: server.1: expected host:port:electionPort[:role][;clientPort], found \"a:1\"");
  EXPECT_EQ(error_of("dataDir=/d\nserver.1=a:1:1\n"),
            "line 2: server.1: the two ports must differ");
  EXPECT_EQ(error_of("dataDir=/d\nminSessionTimeout=9\nmaxSessionTimeout=8\n"),
            "minSessionTimeout 9 is above maxSessionTimeout 8");
  EXPECT_EQ(error_of("dataDir=/d\nserver.1=a:1:2\nserver.2=b:1:2\ngroup.1=1\n"),
            "server.2 is in no group");
  EXPECT_EQ(error_of("dataDir=/d\nserver.1=a:1:2\ngroup.1=1\ngroup.2=1\n"),
            "group.2: server 1 is in two groups");
  EXPECT_EQ(error_of("dataDir=/d\nserver.1=a:1:2\ngroup.1=1:3\n"), "group.1: server 3 has no line");
  EXPECT_EQ(error_of("dataDir=/d\nserver.1=a:1:2\nweight.1=0\ngroup.1=1\n"),
            "all servers have weight 0");
  EXPECT_EQ(error_of("dataDir=/d\npeerType=king\n"),
            "line 2: peerType: the role is participant or observer, not \"king\"");
  EXPECT_EQ(error_of("dataDir=/d\nserver.1=a:1:2:observer\n"),
            "every server is an observer: at least one must be a participant");
}

TEST(ZooConfig, ProtectionsThatAreMissingAreRefused) {
  EXPECT_EQ(error_of("dataDir=/d\nquorum.auth.enableSasl=true\n"),
            "line 2: quorum.auth.enableSasl: not supported: servers do not use SASL with each "
            "other; use sslQuorum=true for mutual TLS. Remove this line");
  for (const std::string line :
       {"quorum.auth.learnerRequireSasl=true", "quorum.auth.serverRequireSasl=true",
        "audit.impl.class=a", "ssl.crl=true", "ssl.quorum.ocsp=true",
        "ssl.context.supplier.class=a", "authProvider.1=com.example.Own"}) {
    EXPECT_NE(error_of("dataDir=/d\n" + line + "\n").find(": not supported"), std::string::npos)
        << line;
  }
  // What asks for nothing is no reason to stop, or to warn.
  const Result<ZooConfig> config = parse_zoo_config(
      "dataDir=/d\nsslQuorum=false\nquorum.auth.enableSasl = false \nssl.crl=false\n"
      "audit.enable=no\nenforce.auth.enabled=false\n"
      "authProvider.1=org.apache.zookeeper.server.auth.DigestAuthenticationProvider\n");
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config->warning, "");
  EXPECT_EQ(error_of("dataDir=/d\naudit.enable=perhaps\n"),
            "line 2: audit.enable: expected true or false, found \"perhaps\"");
}

TEST(ZooConfig, LargeFramesAsJavaWritesThem) {
  EXPECT_EQ(parse_zoo_config("dataDir=/d\n")->frame_size_bytes_max, 0xfffffU);
  for (const char* text : {"4194304", "0x400000", " 4194304 "}) {
    const auto config = parse_zoo_config(std::string("dataDir=/d\njute.maxbuffer=") + text + "\n");
    ASSERT_TRUE(config) << text;
    EXPECT_EQ(config->frame_size_bytes_max, 4U << 20) << text;
  }
  for (const char* text : {"16777217", "0x", "0x40000g", "-1", "4M", ""}) {
    EXPECT_EQ(error_of(std::string("dataDir=/d\njute.maxbuffer=") + text + "\n"),
              std::string("line 2: jute.maxbuffer: expected a number from 1024 to 16777216, found "
                          "\"") +
                  text + "\"");
  }
}

TEST(ZooConfig, TlsPortsOfClientsStandInServerLines) {
  Result<ZooConfig> config = parse_zoo_config(
      "dataDir=/d\nserver.1=a:1:2;2181;2281\nserver.2=b:1:2;;10.0.0.2:2282\n"
      "server.3=c:1:2:observer;2183;\nssl.keyStore.location=/k.pem\n"
      "ssl.trustStore.location=/t.pem\n");
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config_node_text(*config),
            "server.1=a:1:2:participant;0.0.0.0:2181;0.0.0.0:2281\n"
            "server.2=b:1:2:participant;;10.0.0.2:2282\n"
            "server.3=c:1:2:observer;0.0.0.0:2183\nversion=0");
  ZooConfig first = *config;
  ASSERT_TRUE(complete_zoo_config(first, "1"));
  EXPECT_EQ(first.client_port, std::optional<std::uint16_t>(2181));
  EXPECT_EQ(first.secure_client_port, std::optional<std::uint16_t>(2281));
  ZooConfig second = *config;
  ASSERT_TRUE(complete_zoo_config(second, "2"));
  EXPECT_EQ(second.client_port, std::nullopt);
  EXPECT_EQ(second.secure_client_port_address, "10.0.0.2");
  second = *config;
  second.secure_client_port = 7;
  EXPECT_EQ(complete_zoo_config(second, "2").error().message,
            "secureClientPort is 7, but server.2 says 2282");
}

TEST(ZooConfig, ServerLinesMayStandInAFileOfTheirOwn) {
  const std::string text = "dataDir=/d\nclientPort=2181\ndynamicConfigFile=/zoo.cfg.dynamic\n";
  const char* lines = "server.1=a:1:2:participant;2181\nserver.2=b:1:2:participant;2181\nversion=0";
  ZooConfig config = parse_zoo_config(text).value();
  EXPECT_EQ(config.dynamic_file, "/zoo.cfg.dynamic");
  ASSERT_TRUE(take_dynamic_config(config, lines));
  EXPECT_FALSE(config.standalone());
  EXPECT_EQ(config.servers.size(), 2U);
  ZooConfig both = parse_zoo_config(text + "server.3=c:1:2\n").value();
  EXPECT_NE(take_dynamic_config(both, lines).error().message.find("not in both"),
            std::string::npos);
  ZooConfig other = parse_zoo_config(text).value();
  EXPECT_EQ(take_dynamic_config(other, "tickTime=5\n").error().message,
            "line 1: tickTime: not a server, group or weight line");
}

TEST(ZooConfig, AnyTextGivesAConfigurationOrAnError) {
  Prng prng(7);
  const std::string pieces[] = {"server.1=", "a:1:2", ";", "\\",   "\n",          "=",
                                "dataDir",   "[",     "]", ":",    "clientPort=", "9",
                                "#",         " ",     "|", "\\\n", "group.1=1",   "weight.1="};
  for (int round = 0; round < 5000; ++round) {
    std::string text;
    for (std::uint64_t n = prng.below(20); n > 0; --n) {
      text += pieces[prng.below(std::size(pieces))];
    }
    (void)parse_zoo_config(text);
  }
}

}  // namespace
}  // namespace synod::coordinator
