// Names in a large cluster: ten schedulers, agents that follow the names which they use, and what
// goes over the wires for it. Of schedulers and agents these parts alone run.
//
// SYNOD_AGENTS=50000 is the size of docs/benchmarks.md; there are two instances for each agent.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "network/names/api.h"
#include "network/names/calls/report_json.h"
#include "network/names/calls/reporter.h"
#include "network/names/interest.h"
#include "platform/http/members.h"
#include "sim/machine.h"
#include "sim/network.h"

namespace synod::sim {
namespace {

namespace calls = names::calls;

constexpr std::size_t schedulers_count = 10;
constexpr std::size_t instances_of_app = 10;
constexpr std::size_t names_of_agent = 20;
// The end of a simulated process looks at all connections: so many agents share one.
constexpr std::size_t agents_of_process = 500;

ports::HostPort scheduler_at(std::size_t number) {
  return {"10.0.0." + std::to_string(number + 1), 8080};
}

struct Scheduler {
  Scheduler(SimProcess& self, std::size_t number)
      : lane(self.main_lane()),
        directory(lane),
        api(lane, directory, [] { return ""; }),
        follower(lane, self.network(), {}, directory),
        onward(lane, self.network(), {}, [] { return scheduler_at(0); },
               {Duration::millis(500), Duration::millis(100)}),
        router(http::guard_by({.strangers_may = access::Right::own})),
        server(lane, self.network(), {}, [this](auto request, auto responder) {
          router(std::move(request), std::move(responder));
        }) {
    api.serve(router);
    router.add("POST", calls::calls_path, {access::Right::take_part, access::Where::behind},
               [this, number](const http::Request& request, http::Responder responder) {
                 const calls::Tally tally = calls::tally_of(request.body).value();
                 for (const auto& [key, numbers] : tally) {
                   number == 0 ? void(calls_heard += numbers.count) : onward.add(key, numbers);
                 }
                 responder.respond({204, {}, ""});
               });
    EXPECT_TRUE(server.listen({"0.0.0.0", 8080}));
    if (number != 0) {
      follower.follow({scheduler_at(0)});
    }
  }

  ports::Lane& lane;
  names::Directory directory;
  names::Api api;
  names::Follower follower;
  calls::Reporter onward;
  http::Router router;
  http::Server server;
  std::uint64_t calls_heard = 0;
};

struct NamesOfAgent final : names::DirectoryListener {
  NamesOfAgent(ports::Lane& own, ports::Network& network)
      : lane(own),
        directory(lane),
        follower(lane, network, {}, directory),
        interest(lane, directory, follower),
        reporter(lane, network, {}, [this] { return follower.server_address(); }) {
    directory.add(*this);
  }
  void on_change(const names::core::Change&) override { heard_at = lane.now(); }
  void on_replaced() override {}

  ports::Lane& lane;
  names::Directory directory;
  names::Follower follower;
  names::Interest interest;
  calls::Reporter reporter;
  std::vector<std::string> used;
  Instant heard_at;
};

class ManyAgents : public testing::Test {
 protected:
  ManyAgents() {
    world.network().set_tap([this](const SimNetwork::Tapped& sent) {
      const bool from_agent = sent.from.name() == "agents";
      (from_agent                   ? bytes.of_agents
       : sent.to.name() == "agents" ? bytes.to_agents
                                    : bytes.between) += sent.bytes.size();
    });
    for (std::size_t i = 0; i < schedulers_count; ++i) {
      processes.push_back(
          &add_machine(scheduler_at(i).host).start("scheduler", [i](SimProcess& self) {
            return std::make_shared<Scheduler>(self, i);
          }));
    }
    world.run_for(Duration::millis(100));
    on(leader().lane, [this] {
      leader().directory.lead(1, "c");
      for (std::size_t app = 0; app < apps_count; ++app) {
        put(app);
      }
      leader().directory.tell(true);
    });
    world.run_for(Duration::seconds(10));
  }

  SimMachine& add_machine(const std::string& address) {
    MachineOptions options;
    options.name = options.address = address;
    return world.add_machine(options);
  }
  static void on(ports::Lane& lane, ports::Task task) {
    ASSERT_TRUE(lane.try_post(std::move(task)));
  }
  Scheduler& leader() { return *processes.front()->program<Scheduler>(); }
  static std::string name_of(std::size_t app) { return fmt::format("app{}.team{}", app, app % 50); }

  // Each time one of its instances is another one.
  void put(std::size_t app) {
    names::core::App told;
    told.name = fmt::format("team{}/app{}", app % 50, app);
    told.ports = {{"http", 80, "tcp"}};
    names::core::Instances instances;
    for (std::size_t i = 0; i < instances_of_app; ++i) {
      names::core::Instance one;
      const std::size_t launch = i == 0 ? 1'000'000 + ++launches : app * instances_of_app + i;
      one.id = fmt::format("team{}_app{}.{}.5f3a1c22-{}", app % 50, app, i + 1, launch);
      one.host = fmt::format("h{}", launch % agents_count);
      one.address = fmt::format("10.1.{}.{}", launch / 250 % 250, launch % 250);
      one.ports = {31000};
      one.state = names::core::State::healthy;
      one.since_ms = 1'700'000'000'000;
      instances[one.id] = one;
    }
    leader().directory.edit().put(std::move(told), std::move(instances));
  }

  // All of them use the first app.
  void start_agents(SimProcess& self, std::vector<std::unique_ptr<NamesOfAgent>>* own) {
    std::vector<ports::HostPort> all;
    for (std::size_t i = 0; i < schedulers_count; ++i) {
      all.push_back(scheduler_at(i));
    }
    while (own->size() < agents_of_process && agents.size() < agents_count) {
      own->push_back(std::make_unique<NamesOfAgent>(self.add_lane("names"), self.network()));
      NamesOfAgent& agent = *agents.emplace_back(own->back().get());
      for (std::size_t i = 0; i < names_of_agent; ++i) {
        agent.used.push_back(name_of(i == 0 ? 0 : world.prng().below(apps_count)));
      }
      on(agent.lane, [&agent, all] {
        for (const std::string& name : agent.used) {
          agent.directory.need(name);
        }
        agent.follower.follow(all);
      });
    }
  }

  // Of those that use it, by the leader's table.
  std::size_t agents_that_differ() {
    const auto differs = [this](const NamesOfAgent* agent) {
      return std::any_of(agent->used.begin(), agent->used.end(), [&](const std::string& name) {
        const names::core::Row* row = agent->directory.table().find_dotted(name);
        return row == nullptr || *row != *leader().directory.table().find_dotted(name);
      });
    };
    return static_cast<std::size_t>(std::count_if(agents.begin(), agents.end(), differs));
  }

  struct Sent {
    std::uint64_t between = 0;
    std::uint64_t to_agents = 0;
    std::uint64_t of_agents = 0;
  };
  Sent tell(const char* what) {
    const auto mb = [](std::uint64_t count) { return static_cast<double>(count) / 1e6; };
    fmt::print("{}: {:.2f} MB between schedulers, {:.2f} to agents, {:.2f} from agents\n", what,
               mb(bytes.between), mb(bytes.to_agents), mb(bytes.of_agents));
    return std::exchange(bytes, {});
  }

  const char* const size = std::getenv("SYNOD_AGENTS");
  const std::size_t agents_count = size == nullptr ? 200 : std::stoul(size);
  const std::size_t apps_count = agents_count * 2 / instances_of_app;
  Sent bytes;
  World world{WorldOptions{.seed = 1, .log_level = LogLevel::warning}};
  std::vector<SimProcess*> processes;
  std::vector<NamesOfAgent*> agents;
  std::size_t launches = 0;
};

TEST_F(ManyAgents, EachIsToldWhatItUsesAndNoMore) {
  tell("the table reaches all schedulers");
  for (std::size_t i = 0; i * agents_of_process < agents_count; ++i) {
    add_machine(fmt::format("10.2.{}.{}", i / 250, i % 250 + 1))
        .start("agents", [this](SimProcess& self) {
          auto own = std::make_shared<std::vector<std::unique_ptr<NamesOfAgent>>>();
          start_agents(self, own.get());
          return own;
        });
    world.run_for(Duration::millis(100));
  }
  world.run_for(Duration::seconds(5));
  ASSERT_EQ(agents_that_differ(), 0U);
  EXPECT_LT(tell("all agents begin").to_agents / agents_count, 40'000U);

  for (int i = 0; i < 600; ++i) {
    on(leader().lane, [this] {
      put(1 + world.prng().below(apps_count - 1));
      leader().directory.tell(true);
    });
    world.run_for(Duration::micros(1'000'000 / 60));
  }
  world.run_for(Duration::millis(100));
  ASSERT_EQ(agents_that_differ(), 0U);
  // An app is used by about a hundred agents, however many there are.
  EXPECT_LT(tell("ten seconds with 60 changes each").to_agents, 600 * 40'000U + agents_count * 30);

  const Instant changed_at = world.now();
  on(leader().lane, [this] {
    put(0);
    leader().directory.tell(true);
  });
  world.run_for(Duration::seconds(1));
  ASSERT_EQ(agents_that_differ(), 0U);
  tell("a change of the app that all use");
  Instant last;
  for (const NamesOfAgent* agent : agents) {
    last = std::max(last, agent->heard_at);
  }
  fmt::print("  the last agent has it after {} ms\n", (last - changed_at).millis());

  for (NamesOfAgent* agent : agents) {
    on(agent->lane, [agent] {
      for (const std::string& name : agent->used) {
        agent->reporter.add({{"team0/app0", name}}, calls::Numbers::of_request(200, {}));
      }
    });
  }
  world.run_for(Duration::seconds(10));
  EXPECT_EQ(leader().calls_heard, agents_count * names_of_agent);
  tell("each agent reports its calls once");

  processes.back()->kill();
  on(leader().lane, [this] {
    put(0);
    leader().directory.tell(true);
  });
  world.run_for(Duration::seconds(5));
  EXPECT_EQ(agents_that_differ(), 0U);
  tell("a scheduler falls");
}

}  // namespace
}  // namespace synod::sim
