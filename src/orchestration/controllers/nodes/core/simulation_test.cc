// The controller against a model of machines, an ensemble and an operator, from one seed.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "orchestration/controllers/nodes/core/decide.h"

namespace synod::nodes {
namespace {

using Step = Operation::Step;

struct Host {
  bool is_up = true;
  bool is_removed = false;
  std::uint32_t runs = 0;  // the number of its coordinator
  int started = 0;
  bool can_serve = true;
  Agent agent = {.tasks = 2};
};

class World {
 public:
  explicit World(int machines, unsigned seed = 0) : random_(seed) {
    records.is_managed = true;
    records.replace_after = Duration::seconds(30);
    for (int i = 1; i <= machines; ++i) {
      hosts["h" + std::to_string(i)] = {};
      records.nodes["h" + std::to_string(i)] = {};
      records.machines["h" + std::to_string(i)] = {.region = "eu", .zone = {"cab"[i % 3]}};
    }
    hosts["h1"].runs = 1;
    servers = {{1, "h1", true}};
    records.nodes["h1"] = {1, true};
  }

  bool serves(const Server& server) const {
    const Host& machine = hosts.at(server.host);
    return machine.is_up && machine.can_serve && machine.runs == server.number &&
           second_ >= machine.started;
  }

  std::pair<int, int> serving_and_voters() const {
    std::pair<int, int> count;
    for (const Server& server : servers) {
      count.first += server.votes && serves(server) ? 1 : 0;
      count.second += server.votes ? 1 : 0;
    }
    return count;
  }

  // "124" for h1, h2 and h4.
  std::string voters() const {
    std::string digits;
    for (const Server& server : servers) {
      digits += server.votes ? server.host.substr(1) : "";
    }
    std::ranges::sort(digits);
    return digits;
  }

  bool has_quorum() const { return 2 * serving_and_voters().first > serving_and_voters().second; }

  View view() const {
    View view;
    view.now = Instant() + Duration::seconds(second_);
    view.wall = WallTime{second_ * std::int64_t{1000}};
    for (Server server : servers) {
      server.serves = serves(server);
      view.servers.push_back(server);
      if (server.serves) {
        view.masters.insert(server.host);
        view.schedulers.insert(server.host);
      }
    }
    for (const auto& [host, machine] : hosts) {
      if (machine.is_up && !machine.is_removed) {
        view.reporting.insert(host);
      }
      view.agents[host] = machine.agent;
      view.agents[host].state = machine.is_up ? Agent::State::up : Agent::State::unreachable;
    }
    view.confirmed = confirmed_;
    return view;
  }

  bool remove(const std::string& host) {
    if (records.operations.contains(host) || !records.nodes.contains(host) ||
        !why_needed(records, view(), host).empty()) {
      return false;
    }
    records.operations[host] = {.agent = host, .host = host, .removes = true};
    return true;
  }

  void change_leader() {
    timers_.clear();
    confirmed_.clear();
  }

  void run(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      ++second_;
      if (has_quorum()) {
        follow_roles();
        carry_out(decide(records, view(), timers_));
      }
    }
  }

  void skip(int seconds) { second_ += seconds; }
  int draw(int below) { return static_cast<int>(random_() % static_cast<unsigned>(below)); }

  Records records;
  std::map<std::string, Host> hosts;
  std::vector<Server> servers;
  int loses_one_in = 0;  // of the controller's requests

 private:
  bool is_lost() { return loses_one_in != 0 && draw(loses_one_in) == 0; }

  void follow_roles() {
    for (auto& [host, machine] : hosts) {
      const auto node = records.nodes.find(host);
      const Operation* removal = records.removal_of(host);
      const bool stops = removal != nullptr && removal->step >= Step::stop_servers;
      const std::uint32_t wanted =
          !stops && node != records.nodes.end() && node->second.is_listed ? node->second.number : 0;
      if (machine.is_up && !machine.is_removed && (machine.runs != wanted || stops)) {
        const auto listed = std::ranges::find(servers, machine.runs, &Server::number);
        EXPECT_TRUE(listed == servers.end() || listed->host != host)
            << host << " stops a coordinator that the ensemble lists";
        machine.runs = wanted;
        machine.started = second_ + 1 + draw(8);
        machine.is_removed = stops;
      }
    }
  }

  void reconfigure(const Reconfiguration& change) {
    const auto [serving_before, voters_before] = serving_and_voters();
    bool drops_serving_voter = false;
    for (const std::uint32_t number : change.leaving) {
      const auto found = std::ranges::find(servers, number, &Server::number);
      drops_serving_voter = found->votes && serves(*found);
      servers.erase(found);
    }
    for (const Server& server : change.joining) {
      std::erase_if(servers, [&](const Server& one) { return one.number == server.number; });
      EXPECT_EQ(std::ranges::count(servers, server.host, &Server::host), 0);
      servers.push_back(server);
    }
    const auto [serving, voters] = serving_and_voters();
    EXPECT_TRUE(has_quorum());
    EXPECT_TRUE(!drops_serving_voter || serving == voters);
    EXPECT_TRUE(voters <= voters_before || voters % 2 == 1);
  }

  void carry_out(const Decision& decision) {
    if (is_lost()) {
      return;
    }
    std::erase_if(confirmed_, [&](const std::string& key) {
      const auto after = decision.records.operations.find(key);
      return after == decision.records.operations.end() ||
             after->second.step != records.operations.at(key).step;
    });
    EXPECT_TRUE(decision.records == records || !decision.reconfiguration);
    records = decision.records;
    if (decision.reconfiguration) {
      reconfigure(*decision.reconfiguration);
    }
    for (const std::string& key : decision.steps) {
      Agent& agent = hosts.at(key).agent;
      agent.is_cordoned = true;
      agent.tasks = records.operations.at(key).step == Step::stop_tasks ? 0 : agent.tasks;
      if (!is_lost()) {
        confirmed_.insert(key);
      }
    }
  }

  std::mt19937 random_;
  int second_ = 0;
  Timers timers_;
  std::set<std::string> confirmed_;
};

TEST(NodeController, a_second_node_gets_no_vote_before_the_third) {
  World two(2);
  two.run(60);
  EXPECT_EQ(two.serving_and_voters(), std::pair(1, 1));
  EXPECT_TRUE(works(two.view(), "h2"));
  World five(5);
  five.run(60);
  EXPECT_EQ(five.serving_and_voters(), std::pair(3, 3));
  EXPECT_EQ(five.servers.size(), 3U);
}

TEST(NodeController, a_vote_is_due_only_while_it_is_about_to_be_given) {
  for (const int nodes : {2, 3, 5}) {
    World world(nodes);
    world.run(60);
    View view = world.view();
    for (const Server& server : view.servers) {
      EXPECT_FALSE(is_vote_due(world.records, view, server.host)) << nodes << server.host;
    }
    for (Server& server : view.servers) {
      server.votes = server.host == "h1";
    }
    const std::string last = view.servers.back().host;
    EXPECT_EQ(is_vote_due(world.records, view, last), nodes > 2) << nodes;
    view.servers[1].serves = false;
    EXPECT_FALSE(is_vote_due(world.records, view, last)) << nodes;
  }
}

TEST(NodeController, a_reboot_replaces_nothing_and_a_loss_does) {
  World world(5);
  world.run(60);
  world.hosts["h1"].is_up = false;
  world.run(25);
  world.hosts["h1"].is_up = true;
  world.run(60);
  EXPECT_EQ(world.records.nodes["h1"].number, 1U);
  world.hosts["h1"].is_up = false;
  world.run(60);
  EXPECT_EQ(world.serving_and_voters(), std::pair(3, 3));
  world.hosts["h1"].is_up = true;
  world.run(5);
  EXPECT_EQ(world.hosts["h1"].runs, 0U);
}

TEST(NodeController, a_replacement_is_in_the_lost_zone_unless_that_spare_fails) {
  for (const bool can_serve : {true, false}) {
    World world(6);
    world.run(60);
    world.hosts["h6"].can_serve = can_serve;
    world.hosts["h3"].is_up = false;
    world.run(600);
    EXPECT_EQ(world.voters(), can_serve ? "126" : "124");
    EXPECT_EQ(world.records.last_number, can_serve ? 4U : 5U);
  }
}

TEST(NodeController, a_voter_moves_back_once_its_zone_has_stayed_up) {
  World world(4);
  world.run(60);
  for (int flaps = 0; flaps < 3; ++flaps) {
    world.hosts["h3"].is_up = false;
    world.run(60);
    world.hosts["h3"].is_up = true;
    world.run(25);
    EXPECT_EQ(world.voters(), "124");
  }
  world.run(25);
  EXPECT_EQ(world.voters(), "123");
}

TEST(NodeController, only_an_operator_moves_a_voter_to_another_region) {
  World world(4);
  world.records.machines["h3"].region = "us";
  world.run(200);
  EXPECT_EQ(world.voters(), "124");
  world.records.nodes["h3"].preference = Preference::promoted;
  world.run(20);
  EXPECT_EQ(world.voters(), "123");
}

TEST(NodeController, the_former_address_of_a_voter_is_replaced_at_once_and_forgotten) {
  World world(4);
  world.run(60);
  world.hosts["h3"].is_up = false;
  world.records.machines.erase("h3");
  world.records.nodes["h3"].is_vacated = true;
  world.run(20);
  EXPECT_EQ(world.voters(), "124");
  world.run(130);
  EXPECT_FALSE(world.records.nodes.contains("h3"));
}

TEST(NodeController, the_last_control_plane_node_goes_only_with_a_successor) {
  World one(1);
  one.run(10);
  EXPECT_FALSE(one.remove("h1"));
  World two(2);
  two.run(60);
  EXPECT_TRUE(two.remove("h1"));
  EXPECT_FALSE(two.remove("h2"));
  two.run(60);
  EXPECT_TRUE(two.records.operations.empty());
  EXPECT_EQ(two.servers.front().host, "h2");
  EXPECT_EQ(two.serving_and_voters(), std::pair(1, 1));
}

TEST(NodeController, an_uncordon_ends_a_drain) {
  Records records;
  records.operations["a"] = {.agent = "a", .step = Step::move_apps};
  View view;
  view.agents["a"] = {.tasks = 1};
  Timers timers;
  EXPECT_EQ(decide(records, view, timers).records, records);
  view.now = view.now + Duration::seconds(3);
  EXPECT_TRUE(decide(records, view, timers).records.operations.empty());
}

TEST(NodeController, a_drain_waits_until_a_new_master_knows_the_tasks_of_its_agent) {
  for (const auto step : {Operation::Step::move_apps, Operation::Step::stop_tasks}) {
    Records records;
    records.operations["a"] = {.agent = "a", .step = step};
    View view;
    view.agents["a"] = {Agent::State::recovering, true, 0};
    view.confirmed = {"a"};
    Timers timers;
    EXPECT_TRUE(decide(records, view, timers).records == records);
  }
}

TEST(NodeController, only_the_removal_of_a_dead_node_and_its_data_needs_no_lock) {
  for (const auto state : {Agent::State::up, Agent::State::unreachable}) {
    for (const bool keeps_data : {false, true}) {
      Records records;
      records.operations["a"] = {.agent = "a", .removes = true, .keeps_data = keeps_data};
      View view;
      view.agents["a"] = {state};
      view.confirmed = view.unchecked = {"a"};
      Timers timers;
      EXPECT_EQ(decide(records, view, timers).records == records,
                keeps_data || state == Agent::State::up);
    }
  }
}

TEST(NodeController, a_new_leader_waits_for_a_live_node_to_stop_its_servers) {
  Records records;
  records.is_managed = true;
  records.operations["a"] = {
      .agent = "a", .host = "h", .removes = true, .step = Step::stop_servers};
  View view;
  view.agents["a"] = {.is_cordoned = true};
  Timers timers;
  EXPECT_EQ(decide(records, view, timers).records, records);
}

// Against every other set of as many voters.
void expect_best_voters(const World& world) {
  const auto cost = [&world](const std::string& digits) {
    std::pair<int, int> sum;
    for (const char one : digits) {
      const auto node = world.records.nodes.find({'h', one});
      sum.first +=
          node == world.records.nodes.end() ? 100 : static_cast<int>(node->second.preference);
      for (const char other : digits) {
        sum.second += one % 3 == other % 3 ? 1 : 0;
      }
    }
    return sum;
  };
  const std::string voters = world.voters();
  for (unsigned set = 0; set < 128; ++set) {
    std::string other;
    for (unsigned i = 0; i < 7; ++i) {
      other += (set >> i & 1U) != 0 ? std::to_string(i + 1) : "";
    }
    ASSERT_TRUE(other.size() != voters.size() || cost(voters) <= cost(other))
        << other << " is better than " << voters;
  }
}

void storm(World& world) {
  for (int round = 0; round < 40; ++round) {
    const std::string host = "h" + std::to_string(1 + world.draw(7));
    switch (world.draw(12)) {
      case 0: world.remove(host); break;
      case 1: world.records.size = static_cast<std::uint32_t>(1 + 2 * world.draw(3)); break;
      case 2:
      case 3: world.change_leader(); break;
      case 4:
      case 5:
      case 6: world.hosts[host].is_up = false; break;
      default: world.hosts[host].is_up = true;
    }
    if (world.records.nodes.contains(host) && round % 8 == 0) {
      world.records.nodes[host].preference = static_cast<Preference>(world.draw(3));
    }
    world.run(1 + world.draw(40));
  }
}

TEST(NodeController, keeps_its_quorum_in_a_storm_and_heals_afterwards) {
  for (unsigned seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    World world(7, seed);
    world.run(30);
    world.loses_one_in = 4;
    storm(world);
    for (auto& [host, machine] : world.hosts) {
      machine.is_up = true;
    }
    world.run(400);
    EXPECT_TRUE(world.records.operations.empty());
    const int nodes = static_cast<int>(world.records.nodes.size());
    const int size = static_cast<int>(world.records.size);
    const auto [serving, voters] = world.serving_and_voters();
    EXPECT_EQ(serving, voters);
    EXPECT_LE(voters, size);
    EXPECT_GE(voters, std::min(size, nodes - (1 - nodes % 2)));
    world.skip(3600);
    world.run(100);
    expect_best_voters(world);
    const Records settled = world.records;
    world.run(40);
    EXPECT_TRUE(world.records == settled);
  }
}

}  // namespace
}  // namespace synod::nodes
