// Connections with a fixed destination. test/system/ingress_protocols.py has routed ones.
#include "network/proxy/proxy.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <list>

#include "test/real/real.h"

namespace synod::proxy {
namespace {

// One end of a connection. An instance's responds to each head with its name.
struct TestPeer final : ports::StreamHandler {
  void on_bytes(ByteView bytes) override {
    received += bytes;
    if (!name.empty() && received.ends_with("\r\n\r\n")) {
      stream->write("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n" + name);
    }
  }
  void on_eof() override { has_eof = true; }
  void on_closed(const Error&) override { has_eof = true; }

  std::unique_ptr<ports::Stream> stream;
  std::string name;
  Bytes received;
  bool has_eof = false;
};

class ProxyTest : public testing::Test, public names::calls::Sink {
 protected:
  void SetUp() override {
    real.on_lane([this] {
      names::core::Row row;
      row.app = {.name = "web", .ports = {{"http", 80, "tcp"}}, .labels = {}};
      for (const std::string name : {"a", "b"}) {
        names::core::Instance& one = row.instances[name];
        one.id = name;
        one.host = "h1";
        one.address = "127.0.0.1";
        one.state = names::core::State::healthy;
        one.ports = {listen([this, name](auto stream) { adopt(served, std::move(stream), name); })};
      }
      table.take(row);
      proxy = std::make_unique<Proxy>(Cluster{real.lane(), network(), table, balancer},
                                      Options{.reports = this});
      const std::uint16_t port = listen([this](auto stream) {
        proxy->serve(std::move(stream), {"web", 0}, std::make_shared<const std::string>("cart"));
      });
      dial = network().dial(real.lane(), {"127.0.0.1", port}, {},
                            [this](auto stream) { adopt(clients, std::move(*stream), ""); });
    });
    ASSERT_TRUE(real.eventually([this] { return !clients.empty(); }));
  }

  void TearDown() override {
    real.on_lane([this] {
      proxy.reset();
      dial.reset();
      listeners.clear();
      served.clear();
      clients.clear();
    });
  }

  void add(const names::calls::Key& key, const names::calls::Numbers& numbers) override {
    tally[key] += numbers;
  }
  ports::Network& network() { return real.machine().network(); }

  std::uint16_t listen(ports::Network::Accepted accepted) {
    listeners.push_back(
        network().listen(real.lane(), {"127.0.0.1", 0}, {}, std::move(accepted)).value());
    return listeners.back()->address().port;
  }

  void adopt(std::list<TestPeer>& all, std::unique_ptr<ports::Stream> stream,
             const std::string& name) {
    TestPeer& peer = all.emplace_back();
    peer.name = are_instances_mute ? "" : name;
    peer.stream = std::move(stream);
    peer.stream->attach(real.lane(), peer);
  }

  void send(const Bytes& bytes) {
    real.on_lane([&] { clients.front().stream->write(bytes); });
  }
  bool client_gets(const Bytes& end) {
    return real.eventually([&] { return clients.front().received.ends_with(end); });
  }
  bool instance_gets(const Bytes& all) {
    return real.eventually([&] { return !served.empty() && served.front().received == all; });
  }

  test::Real real;
  names::core::Table table;
  names::core::Balancer balancer;
  names::calls::Tally tally;
  std::vector<std::unique_ptr<ports::Listener>> listeners;
  std::unique_ptr<ports::Dial> dial;
  std::list<TestPeer> served;
  std::list<TestPeer> clients;
  std::unique_ptr<Proxy> proxy;
  bool are_instances_mute = false;
};

constexpr char plain_get[] = "GET /a/../%zz HTTP/1.1\r\nHost: a b\r\nX-Real-IP: 1\r\n\r\n";

TEST_F(ProxyTest, requests_of_one_connection_reach_all_instances_unchanged) {
  send(plain_get);
  ASSERT_TRUE(client_gets("a"));
  EXPECT_TRUE(instance_gets(plain_get));
  for (const char* name : {"b", "a", "b"}) {
    send(plain_get);
    ASSERT_TRUE(client_gets(name));
  }
  real.on_lane([this] {
    EXPECT_EQ(served.size(), 2U);
    EXPECT_EQ((tally[{{"cart", "web"}}].count), 4U);
    clients.clear();
  });
  EXPECT_TRUE(real.eventually([this] { return served.front().has_eof && served.back().has_eof; }));
}

TEST_F(ProxyTest, an_instance_that_refuses_is_skipped) {
  real.on_lane([this] { listeners.front().reset(); });
  send(plain_get);
  EXPECT_TRUE(client_gets("b"));
}

TEST_F(ProxyTest, each_instance_that_does_not_respond_counts_once) {
  real.on_lane([this] { are_instances_mute = true; });
  send(plain_get);
  for (const std::size_t count : {1U, 2U}) {
    ASSERT_TRUE(real.eventually([&] { return served.size() == count; }));
    real.on_lane([this] { served.back().stream->close(); });
  }
  ASSERT_TRUE(
      real.eventually([this] { return clients.front().received.starts_with("HTTP/1.1 502"); }));
  real.on_lane([this] { EXPECT_EQ((tally[{{"cart", "web"}}].failed), 2U); });
}

TEST_F(ProxyTest, a_connection_that_ntlm_has_authenticated_stays_with_its_instance) {
  send("GET / HTTP/1.1\r\nHost: h\r\nAuthorization: NTLM TlRM\r\n\r\n");
  ASSERT_TRUE(client_gets("a"));
  for (int i = 0; i < 2; ++i) {
    real.on_lane([this] { clients.front().received.clear(); });
    send(plain_get);
    ASSERT_TRUE(real.eventually([this] { return !clients.front().received.empty(); }));
    real.on_lane([this] { EXPECT_EQ(served.size(), 1U); });
  }
}

TEST_F(ProxyTest, the_502_for_a_malformed_response_names_the_label) {
  real.on_lane([this] { are_instances_mute = true; });
  send(plain_get);
  ASSERT_TRUE(instance_gets(plain_get));
  real.on_lane([this] { served.front().stream->write("HTTP/1.1 200 OK\r\nA b: c\r\n\r\n"); });
  ASSERT_TRUE(client_gets(".\n"));
  real.on_lane([this] {
    EXPECT_NE(clients.front().received.find("discovery.balance=connection"), Bytes::npos);
  });
}

TEST_F(ProxyTest, a_grpc_channel_may_have_100000_streams) {
  real.on_lane([this] {
    names::core::Row row = *table.find("web");
    row.app.ports[0].name = "grpc";
    table.take(row);
  });
  send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
  const Bytes setting("\x00\x03\x00\x01\x86\xa0", 6);
  EXPECT_TRUE(
      real.eventually([&] { return clients.front().received.find(setting) != Bytes::npos; }));
}

// Its body makes the instances respond.
constexpr char plain_post[] = "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\nx\r\n\r\n";

class KeptConnectionTest : public ProxyTest {
 protected:
  void SetUp() override {
    ProxyTest::SetUp();
    for (const char* name : {"a", "b"}) {
      send(plain_post);
      ASSERT_TRUE(client_gets(name));
    }
    real.on_lane([this] { clients.front().received.clear(); });
  }
  Bytes status() {
    Bytes line;
    EXPECT_TRUE(real.eventually([&] { return !(line = clients.front().received).empty(); }));
    return line.substr(0, 12);
  }
};

TEST_F(KeptConnectionTest, a_post_that_crosses_the_instances_close_is_repeated) {
  real.on_lane([this] {
    clients.front().stream->write(plain_post);
    // After the request has left the client, and before the proxy hears of either.
    real.lane().after(Duration(), [this] { served.front().stream.reset(); });
  });
  EXPECT_EQ(status(), "HTTP/1.1 200");
}

TEST_F(KeptConnectionTest, a_post_that_the_instance_has_read_is_not_repeated) {
  real.on_lane([this] { served.front().name.clear(); });
  send(plain_post);
  ASSERT_TRUE(instance_gets(Bytes(plain_post) + plain_post));
  real.on_lane([this] { served.front().stream.reset(); });
  EXPECT_EQ(status(), "HTTP/1.1 502");
}

TEST_F(KeptConnectionTest, an_instance_that_has_dropped_a_request_gets_posts_on_new_connections) {
  real.on_lane([this] { served.front().name.clear(); });
  send(plain_get);
  ASSERT_TRUE(instance_gets(Bytes(plain_post) + plain_get));
  real.on_lane([this] { served.front().stream.reset(); });
  EXPECT_EQ(status(), "HTTP/1.1 200");
  for (int i = 0; i < 6; ++i) {
    real.on_lane([this] { clients.front().received.clear(); });
    send(plain_post);
    EXPECT_EQ(status(), "HTTP/1.1 200");
  }
  real.on_lane([this] { EXPECT_GE(std::ranges::count(served, "a", &TestPeer::name), 3); });
}

TEST_F(ProxyTest, another_protocol_is_tunneled_with_its_half_close) {
  send("\x16\x03\x01 hello");
  ASSERT_TRUE(instance_gets("\x16\x03\x01 hello"));
  real.on_lane([this] { clients.front().stream->shutdown_write(); });
  ASSERT_TRUE(real.eventually([this] { return served.front().has_eof; }));
  real.on_lane([this] { served.front().stream->write("bye"); });
  EXPECT_TRUE(client_gets("bye"));
}

TEST_F(ProxyTest, a_machine_that_answers_loses_its_connections_only_with_its_agent) {
  names::core::Row agent;
  agent.app.name = names::core::other_row("h1.agent");
  agent.instances["S0"].address = "127.0.0.1";
  real.on_lane([&] { table.take(agent); });
  send("\x16");
  ASSERT_TRUE(instance_gets("\x16"));
  real.on_lane([this] { table.put(table.find("web")->app, {}); });
  ASSERT_TRUE(real.eventually([this] { return served.size() == 2; })) << "the probe";
  send("more");
  ASSERT_TRUE(instance_gets("\x16more"));
  real.on_lane([&] { table.remove(agent.app.name); });
  EXPECT_TRUE(real.eventually([this] { return clients.front().has_eof; }));
}

TEST_F(ProxyTest, an_upgrade_is_tunneled) {
  const Bytes upgrade = "GET / HTTP/1.1\r\nHost: h\r\nConnection: upgrade\r\nUpgrade: h2c\r\n\r\n";
  send(upgrade);
  EXPECT_TRUE(instance_gets(upgrade));
}

TEST_F(ProxyTest, a_server_may_speak_first) {
  ASSERT_TRUE(real.eventually([this] { return !served.empty(); }));
  real.on_lane([this] { served.front().stream->write("220 ready"); });
  EXPECT_TRUE(client_gets("220 ready"));
}

TEST_F(ProxyTest, a_drained_client_gets_one_last_response) {
  ASSERT_TRUE(real.eventually([this] { return proxy->connections() == 1; }));
  real.on_lane([this] { proxy->drain(); });
  send(plain_get);
  EXPECT_TRUE(client_gets("Connection: close\r\n\r\na"));
  EXPECT_TRUE(real.eventually([this] { return proxy->connections() == 0; }));
}

}  // namespace
}  // namespace synod::proxy
