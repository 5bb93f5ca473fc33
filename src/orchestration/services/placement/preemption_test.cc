#include "orchestration/services/placement/preemption.h"

#include <gtest/gtest.h>

#include <bit>
#include <random>

#include "orchestration/services/placement/pending_queue.h"

namespace synod::services::placement {
namespace {

class Preempting : public testing::Test {
 protected:
  Preempting() { request_.priority = 50; }

  Node& add_node(const std::string& name, Milli cpus = 0) {
    Node& node = nodes_.emplace_back();
    node.id = node.name = node.host = name;
    node.attributes = std::make_shared<Attributes>(Attributes{{"hostname", name}});
    node.unreserved.scalars = {{"cpus", cpus}};
    return node;
  }
  // On the node that was added last.
  Candidate& run(const std::string& task, std::uint32_t priority, Milli cpus, Milli mem = 0) {
    Candidate& candidate = running_[nodes_.back().id].emplace_back(Candidate{task, priority, {}});
    candidate.allocation.unreserved = {{"cpus", cpus}, {"mem", mem}};
    return candidate;
  }
  Query query() const { return {request_, peers_, occupancy_, matches_}; }
  std::optional<Preemption> find() {
    return find_preemption(query(), nodes_, [this](const Node& node) { return running_[node.id]; });
  }
  // "a: x y"
  std::string victims() {
    const std::optional<Preemption> found = find();
    if (!found) {
      return "nowhere";
    }
    std::string text = found->agent_id + ":";
    for (const Candidate& victim : found->victims) {
      text += " " + victim.task;
    }
    return text;
  }

  Request request_;
  Peers peers_;
  Occupancy occupancy_;
  Matches matches_;
  std::vector<Node> nodes_;
  std::map<std::string, std::vector<Candidate>> running_;
};

TEST_F(Preempting, victims_go_by_harm_then_priority_then_spread_then_number) {
  request_.resources = {{"cpus", 2000}};
  add_node("a");
  run("small1", 0, 1000);
  run("small2", 0, 1000);
  EXPECT_EQ(victims(), "a: small1 small2");
  add_node("b");
  run("large", 40, 2000);
  EXPECT_EQ(victims(), "a: small1 small2");
  run("low", 0, 2000);
  EXPECT_EQ(victims(), "b: low");
  peers_.add({}, nodes_.back());
  EXPECT_EQ(victims(), "a: small1 small2");
  running_["a"].back().harm = Harm::outage;
  running_["b"].back().harm = Harm::lost_run;
  EXPECT_EQ(victims(), "b: large");
  running_["b"].front().harm = Harm::outage;
  EXPECT_EQ(victims(), "b: low");
  add_node("c", 2000);
  EXPECT_EQ(victims(), "c:");
}

TEST_F(Preempting, nobody_is_preempted_unless_the_instance_then_fits) {
  request_.resources = {{"cpus", 2000}};
  add_node("a");
  run("low", 10, 1000);
  run("equal", 50, 1000);
  EXPECT_EQ(victims(), "nowhere");
  request_.priority = 51;
  EXPECT_EQ(victims(), "a: low equal");
  const std::vector<Constraint> rules = {{"hostname", Constraint::Operator::unlike, "a"}};
  request_.constraints = rules;
  EXPECT_EQ(victims(), "nowhere");
}

TEST_F(Preempting, the_holder_of_a_published_port_is_the_victim) {
  request_.ports = {{80, true}};
  add_node("a");
  run("other", 0, 1000);
  run("holder", 10, 1).allocation.ports = {80};
  occupancy_.add("holder", "a", "a", {80}, request_.ports);
  EXPECT_EQ(victims(), "a: holder");
}

TEST_F(Preempting, held_capacity_is_for_its_owner_alone) {
  request_.resources = {{"cpus", 2000}};
  request_.ports = {{80, true}};
  request_.owner = "web.1";
  Node& node = add_node("a", 3000);
  node.hold(request_);
  EXPECT_FALSE(check(query(), node));
  request_.owner = "batch.1";
  EXPECT_EQ(std::get<Insufficient>(check(query(), node).value_or(Rejection())).available, 1000);
  request_.resources = {{"cpus", 1000}};
  EXPECT_TRUE(std::holds_alternative<PortUnavailable>(check(query(), node).value_or(Rejection())));
  request_.ports.clear();
  EXPECT_FALSE(check(query(), node));
}

TEST_F(Preempting, capacity_is_not_held_against_a_higher_priority) {
  Node node;
  node.attributes = std::make_shared<Attributes>();
  node.unreserved.scalars = {{"cpus", 1000}};
  request_.resources = {{"cpus", 1000}};
  for (const std::uint32_t priority : {30, 50}) {
    request_.owner = std::to_string(priority);
    request_.priority = priority;
    EXPECT_FALSE(check(query(), node));
    node.hold(request_);
  }
  EXPECT_FALSE(check(query(), node));
  request_.owner = "30";
  request_.priority = 30;
  EXPECT_TRUE(check(query(), node));
}

TEST_F(Preempting, no_set_of_victims_would_do_less_harm_and_none_can_be_spared) {
  std::size_t several = 0;
  for (unsigned seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto upto = [&](unsigned most) { return static_cast<Milli>(1 + (random() % most)); };
    nodes_.clear();
    running_.clear();
    add_node("a");
    const unsigned count = 9;
    for (unsigned i = 0; i < count; ++i) {
      run(std::to_string(i), static_cast<std::uint32_t>(upto(seed % 2 == 0 ? 1 : 5) * 10),
          upto(100), upto(100))
          .harm = static_cast<Harm>(upto(1 + (seed % 3)) - 1);
    }
    request_.resources = {{"cpus", upto(400)}, {"mem", upto(400)}};
    const resources::Quantities needed = {request_.resources[0], request_.resources[1]};
    // The worst level of a set, and how many it takes from that; nullopt: it does not suffice.
    using Worst = std::pair<std::pair<Harm, std::uint32_t>, int>;
    const auto worst_of = [&](unsigned set) -> std::optional<Worst> {
      resources::Quantities freed;
      std::map<Worst::first_type, int> levels;
      for (unsigned i = 0; i < count; ++i) {
        if (const Candidate& one = running_["a"][i]; ((set >> i) & 1U) != 0 && one.priority < 50) {
          freed.add(one.allocation.unreserved);
          ++levels[{one.harm, one.priority}];
        }
      }
      return freed.contains(needed) ? std::optional<Worst>(*levels.rbegin()) : std::nullopt;
    };
    std::optional<Worst> least;
    for (unsigned set = 1; set < 1U << count; ++set) {
      const auto worst = worst_of(set);
      least = worst && (!least || worst < least) ? worst : least;
    }
    const Preemption found = find().value_or(Preemption());
    unsigned chosen = 0;
    for (const Candidate& victim : found.victims) {
      chosen |= 1U << std::stoul(victim.task);
    }
    EXPECT_EQ(worst_of(chosen), least);
    for (const Candidate& victim : found.victims) {
      EXPECT_FALSE(worst_of(chosen ^ (1U << std::stoul(victim.task))));
    }
    several += std::popcount(chosen) > 2 ? 1 : 0;
  }
  EXPECT_GT(several, 50U);
}

TEST_F(Preempting, beyond_the_budget_of_the_search_the_largest_go_first) {
  request_.resources = {{"cpus", 1000}, {"mem", 1000}};
  add_node("a");
  for (int i = 0; i < 100; ++i) {
    run("cpu" + std::to_string(i), 0, 1 + i, 0);
    run("mem" + std::to_string(i), 0, 0, 1 + i);
  }
  EXPECT_EQ(find().value_or(Preemption()).victims.size(), 22U);
}

TEST(PendingQueue, apps_wait_by_priority_and_then_by_name) {
  PendingQueue queue;
  const auto order = [&] {
    std::string names;
    for (auto at = queue.after({}); at; at = queue.after(*at)) {
      names += at->app;
    }
    return names;
  };
  queue.enqueue("c", 50);
  queue.enqueue("a", 10);
  queue.enqueue("b", 50);
  EXPECT_EQ(queue.enqueue("b", 50), 4U);
  EXPECT_EQ(order(), "bca");
  queue.set_priority("a", 90);
  queue.set_priority("d", 90);
  queue.remove("b");
  EXPECT_EQ(order(), "ac");
}

}  // namespace
}  // namespace synod::services::placement
