// One simulated coordinator, and a gRPC client of it.
#pragma once

#include <gtest/gtest.h>

#include <map>

#include "coordination/coordinator/node.h"
#include "coordination/etcdwire/protobuf.h"
#include "platform/grpc/grpc.h"
#include "platform/http/http2_client_test.h"
#include "sim/machine.h"
#include "sim/world.h"

namespace synod::coordinator::etcd {

using etcdwire::Message;
using etcdwire::Writer;

class EtcdGrpc : public testing::Test {
 protected:
  explicit EtcdGrpc(const std::string& more_keys = "", bool slices_every_key = false) {
    sim::SimMachine& machine = world.add_machine({.name = "m", .address = "10.0.0.1"});
    server = &machine.start("coordinator", [=](sim::SimProcess& p) {
      NodeOptions options;
      options.slices_every_key = slices_every_key;
      options.config =
          parse_zoo_config(
              "dataDir=/data\nsynod.etcd.port=2379\nsynod.etcd.address=10.0.0.1\n"
              "synod.etcd.maxRequestBytes=300000\nsynod.etcd.progressIntervalMs=60000\n" +
              more_keys)
              .value();
      EXPECT_TRUE(complete_zoo_config(options.config, std::nullopt));
      return std::make_shared<Node>(NodePorts{p.main_lane(),
                                              p.add_lane("journal"),
                                              p.add_lane("packer"),
                                              {&p.main_lane()},
                                              p.network(),
                                              p.disk(),
                                              p.gate()},
                                    std::move(options));
    });
    world.run_for(Duration::seconds(1));
    start_client();
  }

  void start_client() {
    process = &world.machines()[0]->start("client", [this](sim::SimProcess& p) {
      auto made = std::make_shared<http::Http2Client>(p.main_lane(), p.network(),
                                                      ports::Address{"10.0.0.1", 2379});
      client = made.get();
      return made;
    });
    world.run_for(Duration::seconds(1));
  }

  bool until(const std::function<bool()>& holds) {
    return world.run_until(world.now() + Duration::seconds(200), holds);
  }
  std::int32_t begin(const std::string& method, const Bytes& message, bool ends) {
    std::int32_t id = 0;
    process->main_lane().post([&] {
      id = client->ask({{":method", "POST"},
                        {":path", "/etcdserverpb." + method},
                        {":scheme", "http"},
                        {":authority", "x"},
                        {"content-type", "application/grpc"}},
                       http::grpc_message(message), ends);
    });
    until([&] { return id != 0; });
    return id;
  }
  // Its status.
  std::string call(const std::string& method, const Bytes& message) {
    http::Answer& answer = client->answers[begin(method, message, true)];
    EXPECT_TRUE(until([&] { return answer.is_over; }));
    return answer.trailers["grpc-status"] + answer.fields["grpc-status"];
  }
  // Of the stream's messages.
  Bytes next(std::int32_t id) {
    std::optional<Bytes> message;
    http::GrpcReader& reader = readers.try_emplace({client, id}, 1 << 24).first->second;
    EXPECT_TRUE(until([&] {
      reader.feed(std::exchange(client->answers[id].body, {}));
      return (message = reader.next()).has_value();
    }));
    return message.value_or("");
  }

  sim::World world{{}};
  sim::SimProcess* server = nullptr;
  sim::SimProcess* process = nullptr;
  http::Http2Client* client = nullptr;
  std::map<std::pair<const http::Http2Client*, std::int32_t>, http::GrpcReader> readers;
};

}  // namespace synod::coordinator::etcd
