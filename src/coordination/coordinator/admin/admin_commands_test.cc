// The shapes that monitors of ZooKeeper parse.
#include "coordination/coordinator/admin/admin_commands.h"

#include <gtest/gtest.h>

#include "coordination/coordinator/admin/admin.h"

namespace synod::coordinator {
namespace {

class AdminCommands : public testing::Test {
 protected:
  AdminCommands() {
    options_.configuration = {{"clientPort", "2181"}, {"dataDir", "/data"}, {"serverId", "2"}};
    options_.config_text = "clientPort=2181\n";
    options_.self = NodeId(2);
    options_.data_dir = "/data";
    options_.data_log_dir = "/logs";
    options_.machine.size_bytes = [](const std::string& directory) {
      return std::uint64_t{directory == "/data" ? 10U : 20U};
    };
    options_.machine.descriptors = [] { return MachineFacts::Descriptors{33, 1024}; };
    facts_.cluster.serving = true;
    facts_.cluster.role = paxos::Role::leader;
    facts_.cluster.leader = NodeId(2);
    facts_.zxid = Zxid(0x300000004);
    facts_.members =
        "server.1=h1:2888:3888:participant;0.0.0.0:2181\nserver.2=h2:2888:3888:participant\n"
        "server.3=h3:2888:3888:observer\nversion=0";
    ClientFacts client;
    client.address = {"10.0.0.1", 4711};
    client.session = SessionId(0x200000000000007);
    client.last_op = 4;
    client.last_xid = 3;
    client.timeout_ms = 6000;
    client.sent = 2;
    client.latency.add(4);
    client.latency.add(1);
    facts_.clients.push_back(client);
    facts_.sessions.push_back({client.session, 6000, {"/e"}});
    facts_.watch_pairs.emplace_back(client.session, "/w");
  }

  json::Value ask(const char* name) {
    const AdminCommand* command = find_admin_command(name);
    return command == nullptr ? json::Value() : admin_answer(*command, facts_, options_);
  }
  std::string text(const char* name) { return json::to_string(ask(name)); }

  EdgeOptions options_;
  EdgeFacts facts_;
};

// Whatever the turns: all sessions with all their paths, once.
TEST(SessionFacts, are_listed_in_turns) {
  std::map<SessionId, znode::Session> sessions;
  const std::vector<std::size_t> counts = {0, 3, 0, 7, 1};
  for (std::size_t i = 0; i < counts.size(); ++i) {
    // Ids of servers above 127 are negative.
    znode::Session& session = sessions[SessionId(static_cast<std::int64_t>(i) - 2)];
    for (std::size_t path = 0; path < counts[i]; ++path) {
      session.ephemerals.insert("/e" + std::to_string(path));
    }
  }
  for (std::size_t most = 1; most < 20; ++most) {
    std::vector<SessionFacts> listed;
    while (list_more(sessions, &listed, most)) {
    }
    ASSERT_EQ(listed.size(), sessions.size()) << most;
    for (const SessionFacts& one : listed) {
      EXPECT_EQ(one.ephemerals, sessions.at(one.id).ephemerals) << most;
    }
  }
}

TEST_F(AdminCommands, connections_are_objects) {
  EXPECT_EQ(text("cons"),
            "{\"connections\":[{\"remote_socket_address\":\"10.0.0.1:4711\",\"interest_ops\":1,"
            "\"outstanding_requests\":0,\"packets_received\":0,\"packets_sent\":2,"
            "\"session_id\":144115188075855879,\"last_operation\":\"GETD\",\"established\":0,"
            "\"session_timeout\":6000,\"last_cxid\":3,\"last_zxid\":0,\"last_response_time\":0,"
            "\"last_latency\":1,\"min_latency\":1,\"avg_latency\":2,\"max_latency\":4}],"
            "\"secure_connections\":[],\"command\":\"connections\",\"error\":null}");
}

TEST_F(AdminCommands, configuration_has_snake_case_keys) {
  EXPECT_EQ(text("conf"),
            "{\"client_port\":2181,\"data_dir\":\"/data\",\"server_id\":2,"
            "\"command\":\"configuration\",\"error\":null}");
}

TEST_F(AdminCommands, server_stats_lie_in_an_object) {
  const json::Value answer = ask("server_stats");
  EXPECT_EQ(answer["server_stats"]["server_state"].as_string(), "leader");
  EXPECT_EQ(answer["server_stats"]["data_dir_size"].as_int(), 10);
  EXPECT_EQ(answer["server_stats"]["last_processed_zxid"].as_int(), 0x300000004);
  EXPECT_FALSE(answer["read_only"].as_bool(true));
  EXPECT_TRUE(answer.find("node_count") != nullptr);
}

TEST_F(AdminCommands, monitor_has_numbers_where_mntr_has) {
  const json::Value answer = ask("mntr");
  EXPECT_EQ(answer["open_file_descriptor_count"].as_int(), 33);
  EXPECT_EQ(answer["max_file_descriptor_count"].as_int(), 1024);
  EXPECT_TRUE(answer["avg_latency"].is_number());
  EXPECT_TRUE(answer["synod_digest"].is_string());
}

TEST_F(AdminCommands, each_tells_of_its_part) {
  EXPECT_EQ(text("dirs"),
            "{\"datadir_size\":10,\"logdir_size\":20,\"command\":\"dirs\",\"error\":null}");
  EXPECT_EQ(json::to_string(ask("dump")["session_id_to_ephemeral_paths"]),
            "{\"144115188075855879\":[\"/e\"]}");
  EXPECT_EQ(json::to_string(ask("wchc")["session_id_to_watched_paths"]),
            "{\"144115188075855879\":[\"/w\"]}");
  EXPECT_EQ(json::to_string(ask("wchp")["path_to_session_ids"]), "{\"/w\":[144115188075855879]}");
  EXPECT_EQ(ask("lead")["leader_ip"].as_string(), "h2");
  const json::Value view = ask("voting_view")["current_config"];
  EXPECT_EQ(view.members().size(), 2U);
  EXPECT_EQ(view["1"]["client_address"].as_string(), "0.0.0.0:2181");
  EXPECT_EQ(ask("zabstate")["zab_epoch"].as_int(), 3);
  EXPECT_EQ(ask("zabstate")["quorum_address"].as_string(), "h2:2888");
  EXPECT_EQ(ask("icfg")["initial_configuration"].as_string(), "clientPort=2181\n");
}

TEST_F(AdminCommands, metrics_have_zookeepers_names) {
  facts_.stats.operations.add(4);    // getData
  facts_.stats.operations.add(12);   // getChildren2
  facts_.stats.operations.add(-11);  // closeSession
  facts_.stats.operations.add(0);
  facts_.stats.operations.add(100);
  facts_.stats.operations.add(108);
  facts_.stats.sessions_created = 2;
  facts_.cluster.ttl_nodes_made = 7;
  facts_.cluster.quota_exceeded = {{"app", 3}, {"o\"dd", 1}};
  facts_.cluster.stages.flush.add(Duration::micros(1500));
  const json::Value answer = ask("mntr");
  EXPECT_EQ(answer["op_count_get_data"].as_int(), 1);
  EXPECT_EQ(answer["op_count_get_children"].as_int(), 1);
  EXPECT_EQ(answer["op_count_close_session"].as_int(), 1);
  EXPECT_EQ(answer["op_count_create_session"].as_int(), 2);
  EXPECT_EQ(answer["op_count_total"].as_int(), 5);
  EXPECT_EQ(answer["ttl_node_created_count"].as_int(), 7);
  EXPECT_EQ(answer["app_quota_exceeded_error_per_namespace"].as_int(), 3);
  const std::string text = metrics_text(facts_, options_);
  for (const char* line :
       {"\nznode_count 0\n", "# TYPE op_count_get_data_total counter\nop_count_get_data_total 1\n",
        "\nop_count_get_data 1\n", "\nop_count_total 5\n", "\nfsynctime_sum 1.500\n",
        "\nfsynctime_count 1\n", "\nfsynctime{quantile=\"0.99\"} 1.500\n",
        "\nelection_time_count 0\n", "\nquota_exceeded_error_per_namespace{key=\"app\"} 3\n",
        "\nquota_exceeded_error_per_namespace_total{key=\"o\\\"dd\"} 1\n"}) {
    EXPECT_NE(text.find(line), std::string::npos) << line;
  }
}

TEST_F(AdminCommands, last_snapshot_says_none_until_there_is_one) {
  EXPECT_EQ(text("lsnp"),
            "{\"zxid\":\"0xffffffffffffffff\",\"timestamp\":-1,\"command\":\"last_snapshot\","
            "\"error\":null}");
  facts_.cluster.snapshot_zxid = Zxid(0x10000000a);
  facts_.cluster.snapshot_at_ms = 1'700'000'000'123;
  EXPECT_EQ(ask("last_snapshot")["zxid"].as_string(), "0x10000000a");
  EXPECT_EQ(ask("last_snapshot")["timestamp"].as_int(), 1'700'000'000);
}

TEST_F(AdminCommands, what_is_not_here_says_why) {
  EXPECT_EQ(find_admin_command("snapshot"), nullptr);
  EXPECT_NE(why_no_admin_command("snap"), "");
  EXPECT_EQ(find_admin_command("nonsense"), nullptr);
  EXPECT_EQ(why_no_admin_command("nonsense"), "");
}

}  // namespace
}  // namespace synod::coordinator
