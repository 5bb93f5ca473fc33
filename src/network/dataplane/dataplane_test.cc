// Virtual IPs at loopback addresses, over real sockets and with two workers.
#include "network/dataplane/dataplane.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include "network/dataplane/caller_check.h"
#include "platform/machine/datagrams.h"
#include "test/real/real.h"

namespace synod::dataplane {
namespace {

namespace core = names::core;

core::App app(const std::string& name, std::map<std::string, std::string> labels = {},
              const std::string& protocol = "tcp", std::uint32_t port = 7080) {
  return {name, {{"", port, protocol}}, std::move(labels)};
}

core::Instances instances(const std::vector<std::uint32_t>& ports) {
  core::Instances made;
  for (const std::uint32_t port : ports) {
    core::Instance& instance = made["task.1.a-" + std::to_string(port)];
    instance.id = "task.1.a-" + std::to_string(port);
    instance.address = "127.0.0.1";
    instance.ports = {port};
    instance.state = core::State::healthy;
  }
  return made;
}

struct Client final : ports::StreamHandler {
  void on_bytes(ByteView bytes) override { heard += bytes; }
  void on_eof() override { stream->close(); }
  void on_closed(const Error&) override { is_closed = true; }

  std::unique_ptr<ports::Dial> dial;
  std::unique_ptr<ports::Stream> stream;
  Bytes heard;
  bool is_closed = false;
};

class VirtualIpsTest : public testing::Test, public names::calls::Sink {
 protected:
  VirtualIpsTest() {
    DataplanePorts ports{real.lane(), network, *datagrams, *datagrams, real.machine().processes(),
                         {},          *this};
    for (auto& worker : workers) {
      ports::Lane& lane = real.machine().start_lane("worker");
      real.machine().call(lane, [&] { worker = std::make_unique<Worker>(lane, network, "here"); });
      ports.workers.push_back(worker.get());
    }
    real.on_lane([&] {
      // Other tests on this machine have other addresses.
      directory.lead(1, std::to_string(::getpid()));
      DataplaneOptions options;
      options.gateway.udp_flows_max = 2;
      options.virtual_ips = {.is_of_tasks = [](std::uint32_t port) { return port == 8080; }};
      options.virtual_ips->sockets_max = 10;
      plane = std::make_unique<Dataplane>(ports, directory, options);
    });
  }
  ~VirtualIpsTest() override {
    real.on_lane([this] {
      plane.reset();
      clients.clear();
      listeners.clear();
      sockets.clear();
    });
    for (auto& worker : workers) {
      real.machine().call(worker->lane(), [&worker] { worker.reset(); });
    }
  }

  void add(const names::calls::Key& key, const names::calls::Numbers& numbers) override {
    counted[key.pair.to] += numbers.count;
  }
  void put(const core::App& one, const core::Instances& all) {
    directory.edit().put(one, all);
    directory.tell(true);
  }
  ports::Address address_of(const std::string& name) const {
    const core::App& one = directory.table().find(name)->app;
    return {core::loopback_virtual_ips.at(one.place),
            static_cast<std::uint16_t>(one.ports[0].number)};
  }

  // Sends `word` to whoever connects.
  std::uint32_t greeter(const std::string& word) {
    const auto greet = [this, word](std::unique_ptr<ports::Stream> stream) {
      Client& guest = clients.emplace_back();
      guest.stream = std::move(stream);
      guest.stream->attach(real.lane(), guest);
      guest.stream->write(word);
      guest.stream->shutdown_write();
    };
    listeners.push_back(network.listen(real.lane(), {"127.0.0.1", 0}, {}, greet).value());
    return listeners.back()->address().port;
  }
  ports::Datagrams& udp_socket(ports::DatagramNetwork::Received received) {
    sockets.push_back(datagrams->open(real.lane(), {"127.0.0.1", 0}, std::move(received)).value());
    return *sockets.back();
  }
  std::uint32_t udp_greeter(const std::string& word) {
    const auto greet = [this, word, i = sockets.size()](const ports::Address& from, ByteView) {
      sockets[i]->send(from, word);
    };
    return udp_socket(greet).address().port;
  }

  Client& connect(const std::string& name) {
    Client* client = nullptr;
    real.on_lane([&] {
      client = &clients.emplace_back();
      client->dial = network.dial(real.lane(), address_of(name), {}, [this, client](auto dialled) {
        client->is_closed = !dialled;
        if (dialled) {
          client->stream = std::move(*dialled);
          client->stream->attach(real.lane(), *client);
        }
      });
    });
    return *client;
  }
  Bytes call(const std::string& name) {
    const Client& client = connect(name);
    EXPECT_TRUE(real.eventually([&] { return client.is_closed && plane->connections() == 0; }));
    return client.heard;
  }

  test::Real real;
  ports::Network& network = real.machine().network();
  const std::unique_ptr<ports::DatagramNetwork> datagrams = machine::make_datagram_network();
  names::Directory directory{real.lane()};
  std::vector<std::unique_ptr<Worker>> workers{2};
  std::unique_ptr<Dataplane> plane;
  std::list<Client> clients;
  std::vector<std::unique_ptr<ports::Listener>> listeners;
  std::vector<std::unique_ptr<ports::Datagrams>> sockets;
  std::map<std::string, std::uint64_t> counted;
};

TEST_F(VirtualIpsTest, AnInstanceThatRefusesIsPassedOver) {
  real.on_lane([this] { put(app("web"), instances({1, 2, greeter("hello")})); });
  for (int i = 0; i < 4; ++i) {
    EXPECT_EQ(call("web"), "hello");
  }
  EXPECT_TRUE(real.eventually([this] { return counted["web"] == 4; }));
}

TEST_F(VirtualIpsTest, ACallerThatAlternatesBetweenAppsReachesAllInstances) {
  real.on_lane([this] {
    put(app("web"), instances({greeter("first"), greeter("second")}));
    put(app("db"), instances({greeter("db")}));
  });
  std::set<Bytes> reached;
  for (const char* name : {"db", "web", "db", "web"}) {
    reached.insert(call(name));
  }
  EXPECT_EQ(reached, (std::set<Bytes>{"db", "first", "second"}));
}

TEST_F(VirtualIpsTest, TheOwnZoneComesFirst) {
  real.on_lane([this] {
    core::Instances all = instances({greeter("near")});
    all.begin()->second.zone = "here";
    all.merge(instances({greeter("far")}));
    put(app("web"), all);
  });
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(call("web"), "near");
  }
}

TEST_F(VirtualIpsTest, WithoutInstancesCallersAreRefusedOrWait) {
  const core::App soon = app("soon", {{"discovery.wait", "60s"}});
  real.on_lane([&] {
    put(app("none"), {});
    put(soon, {});
  });
  const Client& refused = connect("none");
  EXPECT_TRUE(real.eventually([&] { return refused.is_closed && refused.stream == nullptr; }));
  const Client& client = connect("soon");
  ASSERT_TRUE(real.eventually([this] { return plane->connections() == 1; }));
  real.on_lane([&] { put(soon, instances({greeter("at last")})); });
  EXPECT_TRUE(real.eventually([&] { return client.is_closed && client.heard == "at last"; }));
}

TEST_F(VirtualIpsTest, PortsOfTasksAreLeftToThem) {
  real.on_lane([this] { put(app("web", {}, "tcp", 8080), instances({greeter("hello")})); });
  EXPECT_EQ(call("web"), "");
}

TEST_F(VirtualIpsTest, AConflictWithAnotherProgramIsReportedWhileItLasts) {
  real.on_lane([this] {
    sockets.push_back(
        datagrams->open(real.lane(), {"0.0.0.0", 0}, [](const auto&, ByteView) {}).value());
    put(app("stats", {}, "udp", sockets[0]->address().port), instances({1}));
    EXPECT_EQ(plane->failures(10).size(), 1U);
    sockets.clear();
  });
  EXPECT_TRUE(real.eventually([this] { return plane->failures(10).empty(); }));
}

TEST_F(VirtualIpsTest, AppsWithManyPortsAreOpenedInStepsAndLeaveDescriptors) {
  constexpr std::size_t apps = 3;
  constexpr std::uint32_t port_count = 300;
  constexpr std::size_t refused_of_each = port_count - 64;
  real.on_lane([&] {
    for (std::size_t i = 0; i < apps; ++i) {
      core::App large{"large" + std::to_string(i), {}, {{"discovery.wait", "1s"}}};
      for (std::uint32_t port = 0; port < port_count; ++port) {
        large.ports.push_back({"", 7100 + port, "udp"});
      }
      put(large, {});
    }
    EXPECT_EQ(plane->failures(SIZE_MAX).size(), refused_of_each) << "only the first had its turn";
    put(app("web"), instances({greeter("hello")}));
  });
  EXPECT_TRUE(
      real.eventually([&] { return plane->failures(SIZE_MAX).size() == apps * refused_of_each; }));
  EXPECT_EQ(call("web"), "hello");
}

TEST_F(VirtualIpsTest, AFlowOfDatagramsStaysWithItsInstanceWhileThatIsReady) {
  core::Instances all;
  std::vector<Bytes> replies;
  std::vector<ports::Datagrams*> callers(3);
  real.on_lane([&] {
    all = instances({udp_greeter("a"), udp_greeter("b")});
    put(app("stats", {}, "udp"), all);
    for (auto& caller : callers) {
      caller = &udp_socket([&](const ports::Address& from, ByteView reply) {
        EXPECT_EQ(from, address_of("stats"));
        replies.emplace_back(reply);
      });
    }
  });
  const auto ask = [&](std::size_t caller) {
    real.on_lane([&] {
      replies.clear();
      callers[caller]->send(address_of("stats"), "?");
    });
    return real.eventually([&] { return !replies.empty(); }) ? replies[0] : "";
  };
  const Bytes first = ask(0);
  EXPECT_EQ(ask(0), first);
  EXPECT_NE(ask(1), first);
  EXPECT_NE(ask(2), "") << "beyond the limit, the longest idle flow gives way";
  real.on_lane([&] {
    for (auto& [id, instance] : all) {
      instance.state = core::State::draining;
    }
    all.merge(instances({udp_greeter("c")}));
    put(app("stats", {}, "udp"), all);
  });
  EXPECT_EQ(ask(2), "c");
}

TEST_F(VirtualIpsTest, ContainersAreAdmittedByTheAppThatTheirAddressBelongsTo) {
  real.on_lane([this] {
    std::uint32_t port = 0;
    const auto run = [&](const std::string& name, const char* machine,
                         std::optional<std::string> address) {
      core::Instances one = instances({++port});
      one.begin()->second.address = machine;
      one.begin()->second.container_address = std::move(address);
      put({name, {}, {}}, one);
    };
    run("shop/cart", "10.0.0.1", "10.87.1.1");
    run("shop/cart2", "10.0.0.1", "10.87.1.2");
    run("office/a/b", "10.0.0.1", "10.87.1.3");
    run("office/far", "10.0.0.2", "10.87.1.4");
    run("office/plain", "10.0.0.1", "");
    run("unknown", "10.0.0.1", std::nullopt);
    const auto admitted = [this](const std::map<std::string, std::string>& labels) {
      std::string digits;
      for (const char digit : {'1', '2', '3', '4'}) {
        if (admits_container(directory, app("db", labels), std::string("10.87.1.") + digit,
                             {"10.0.0.1"})) {
          digits += digit;
        }
      }
      return digits;
    };
    EXPECT_EQ(admitted({}), "1234");
    EXPECT_EQ(admitted({{"discovery.callers", "/shop/cart, /office/*"}}), "13");
    EXPECT_EQ(admitted({{"discovery.callers", ""}}), "");
    EXPECT_EQ(admitted({{"discovery.callers", "/unknown"}}), "");
  });
}

TEST(OverlayPeers, ASubnetStaysWithTheMachineThatHasIt) {
  core::Table table;
  for (const char* address : {"10.0.0.1", "10.0.1.1", "10.0.1.7", "10.0.2.7", "127.0.0.1"}) {
    core::Instances agent = instances({5051});
    agent.begin()->second.address = address;
    table.put({std::string("@agent/") + address, {}, {}}, agent);
  }
  const core::IpRange range = *core::parse_ip_range("172.30.0.0/16");
  const auto subnet = [&range](std::uint32_t third) {
    return core::IpRange{range.first + third * 256, 24};
  };
  const auto peers_after = [&](const Subnets& before) {
    return overlay_peers(table, range, "10.0.1.1", subnet(1), before);
  };
  EXPECT_EQ(peers_after({}).machines, (Subnets{{"10.0.1.7", subnet(7)}}));
  const OverlayPeers peers = peers_after({{"10.0.2.7", subnet(7)}});
  EXPECT_EQ(peers.machines, (Subnets{{"10.0.2.7", subnet(7)}}));
  EXPECT_TRUE(peers.conflict.starts_with("10.0.1.7 is not connected")) << peers.conflict;
  core::Row row = *table.find("@agent/10.0.1.7");
  row.app.labels[row.instances.begin()->first] = "172.30.255.0/24";
  table.put(row.app, row.instances);
  EXPECT_EQ(peers_after(peers.machines).machines,
            (Subnets{{"10.0.1.7", subnet(255)}, {"10.0.2.7", subnet(7)}}));
}

TEST(OverlaySubnet, FollowsFromTheMachinesAddress) {
  const auto subnet = [](const char* range, const char* machine) {
    const auto found = overlay_subnet(*core::parse_ip_range(range), machine);
    return found ? to_string(*found) : "none";
  };
  EXPECT_EQ(subnet("10.128.0.0/9", "192.168.3.7"), "10.131.7.0/24");
  EXPECT_EQ(subnet("10.128.0.0/9", "192.168.255.255"), "10.255.255.0/24");
  EXPECT_EQ(subnet("172.30.0.0/16", "192.168.3.7"), "172.30.7.0/24");
  for (const char* machine : {"127.0.0.1", "0.0.0.0", "::1", "h1"}) {
    EXPECT_EQ(subnet("10.128.0.0/9", machine), "none");
  }
}

}  // namespace
}  // namespace synod::dataplane
