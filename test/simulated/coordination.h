// A coordinator of ours and a process beside it on simulated machines: for tests of what works over
// a coordination service, in milliseconds and without sockets.
//
// A test acts on the Lane by on_lane() and waits, in simulated time, by eventually().
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include "coordination/coordinator/node.h"
#include "coordination/zkclient/client.h"
#include "sim/machine.h"
#include "sim/network.h"
#include "sim/world.h"

namespace synod::test {

class Coordination {
 public:
  // `more`: lines of zoo.cfg.
  explicit Coordination(const std::string& more = "") : world_(sim::WorldOptions{.seed = 1}) {
    sim::SimMachine& server = world_.add_machine(machine("server", "10.0.0.1"));
    server.start("coordinator", [more](sim::SimProcess& process) {
      coordinator::NodeOptions options;
      options.config =
          coordinator::parse_zoo_config("tickTime=500\ndataDir=/data\nclientPort=2181\n" + more)
              .value();
      EXPECT_TRUE(coordinator::complete_zoo_config(options.config, "1"));
      return sim::Program(
          std::make_shared<coordinator::Node>(coordinator::NodePorts{process.main_lane(),
                                                                     process.add_lane("journal"),
                                                                     process.add_lane("packer"),
                                                                     {&process.main_lane()},
                                                                     process.network(),
                                                                     process.disk(),
                                                                     process.gate()},
                                              options));
    });
    process_ =
        &world_.add_machine(machine("client", "10.0.0.2")).start("client", [](sim::SimProcess&) {
          return std::make_shared<Clients>();
        });
  }

  ports::Lane& lane() { return process_->main_lane(); }
  ports::Network& network() { return process_->network(); }
  sim::World& world() { return world_; }

  void on_lane(const std::function<void()>& act) {
    bool done = false;
    EXPECT_TRUE(lane().try_post([&] {
      act();
      done = true;
    }));
    EXPECT_TRUE(eventually([&] { return done; }));
  }
  bool eventually(const std::function<bool()>& condition,
                  Duration patience = Duration::seconds(60)) {
    if (world_.run_until(world_.now() + patience, condition)) {
      return true;
    }
    world_.print_logs(std::cout);
    return false;
  }

  static zkclient::ConnectString connect(const std::string& digest = "") {
    return {{{"10.0.0.1", 2181}}, "", digest};
  }
  // Lives as long as the process.
  zkclient::Client& client(const std::string& digest = "") {
    on_lane([&] {
      auto& clients = *process_->program<Clients>();
      zkclient::ClientOptions options;
      options.connect = connect(digest);
      clients.push_back(std::make_unique<zkclient::Client>(lane(), network(), std::move(options),
                                                           [](zkclient::State) {}));
    });
    return *process_->program<Clients>()->back();
  }

  // Asks by `call(done)` and waits for the answer.
  template <typename T, typename Call>
  zkclient::Answer<T> ask(Call call) {
    // Shared: an answer that comes too late still has a place.
    const auto answer = std::make_shared<std::optional<zkclient::Answer<T>>>();
    on_lane([&] { call([answer](zkclient::Answer<T> given) { *answer = std::move(given); }); });
    EXPECT_TRUE(eventually([&] { return answer->has_value(); }));
    return answer->has_value() ? std::move(**answer) : zkclient::Failure{};
  }
  // The data of a node, or the name of the error.
  std::string read(zkclient::Client& client, const std::string& path) {
    const auto data =
        ask<zkclient::Data>([&](auto done) { client.get_data(path, nullptr, std::move(done)); });
    return data ? data->data : zkclient::to_string(data.error());
  }
  // "OK", or the name of the error.
  std::string create(zkclient::Client& client, const std::string& path, const Bytes& data) {
    const auto made = ask<zkclient::Created>([&](auto done) {
      client.create(path, data, zkclient::CreateMode::persistent, std::move(done));
    });
    return made ? "OK" : zkclient::to_string(made.error());
  }

 private:
  using Clients = std::vector<std::unique_ptr<zkclient::Client>>;

  static sim::MachineOptions machine(const std::string& name, const std::string& address) {
    sim::MachineOptions options;
    options.name = name;
    options.address = address;
    return options;
  }

  sim::World world_;
  sim::SimProcess* process_ = nullptr;
};

}  // namespace synod::test
