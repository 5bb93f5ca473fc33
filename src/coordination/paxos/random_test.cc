// Many seeds of a hostile world: crashes that lose unflushed records, loss, duplication and
// reordering of messages, cuts, elections at any time, wiped and rolled-back disks, machines that
// restart, shortened logs, releases with and without early commit notices. The judge sees
// disks and deliveries only. Afterwards all faults end, and everybody must agree and go on.
#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>

#include "coordination/paxos/world_test.h"
#include "platform/base/prng.h"

namespace synod::paxos::testing {
namespace {

// Under constant faults a leader seldom gets as far as serving, where early commit notices begin.
enum class Faults { constant, with_lulls };

class Chaos {
 public:
  Chaos(std::uint64_t seed, PlantedBug planted, Faults faults = Faults::constant)
      : prng_(seed), faults_(faults), world_(settings(planted)) {
    world_.trace(false);
    for (NodeId node : world_.nodes()) {
      world_.remember(node);
    }
  }

  // The judge's verdict; empty if all went well.
  std::string run(int steps) {
    const std::uint64_t wildness = prng_.below(4);
    for (int i = 0; i < steps && world_.judge().verdict().empty(); ++i) {
      if (faults_ == Faults::with_lulls && prng_.chance(1, 60)) {
        lull();
      }
      act(wildness);
      if (i % 16 == 0) {
        world_.check();
      }
    }
    world_.check();
    return world_.judge().verdict();
  }

  // After the last fault: one log, and a new value gets through.
  std::string heal() {
    for (NodeId a : world_.nodes()) {
      if (!world_.running(a)) {
        world_.restart(a);
      }
    }
    heal_links();
    world_.advance(Duration::seconds(20));
    NodeId leader;
    for (NodeId node : world_.nodes()) {
      leader = world_.core(node).role() == Role::leader ? node : leader;
    }
    if (leader == NodeId()) {
      return "nobody leads 20 s after the last fault";
    }
    world_.propose(leader, "last");
    world_.advance(Duration::seconds(2));
    world_.check();
    for (NodeId node : world_.nodes()) {
      if (world_.applied(node).empty() || world_.applied(node).back() != "last") {
        return "node " + std::to_string(node.value()) + " did not follow";
      }
    }
    return world_.judge().verdict();
  }

 private:
  World::Settings settings(PlantedBug planted) {
    World::Settings settings;
    settings.nodes = prng_.chance(1, 3) ? 5 : 3;
    for (std::uint32_t id = 1; id <= settings.nodes; ++id) {
      settings.members.push_back(Member{.node = NodeId(id), .incarnation = {}});
    }
    if (prng_.chance(1, 6)) {
      ++settings.nodes;
      settings.members.push_back(
          Member{.node = NodeId(settings.nodes), .incarnation = {}, .observer = true});
    }
    const bool of_changes = planted == PlantedBug::membership_one_quorum ||
                            planted == PlantedBug::early_commit_across_change;
    settings.spares = of_changes || prng_.chance(1, 3) ? 2 : 0;
    changes_ = settings.spares != 0;
    settings.opening_entry = prng_.chance(1, 2);
    settings.planted = planted;
    settings.chains_kept = prng_.chance(1, 2) ? 3 : 1 << 16;
    settings.in_flight_max = prng_.chance(1, 3) ? 2 : 64;
    wipes_ = prng_.chance(1, 3);
    reboots_ = prng_.chance(1, 2);
    releases_ = prng_.chance(1, 4);
    settings.early_commit = !releases_ || prng_.chance(1, 2);
    return settings;
  }

  NodeId any() { return world_.nodes()[prng_.below(world_.nodes().size())]; }

  void act(std::uint64_t wildness) {
    const NodeId a = any();
    const NodeId b = any();
    const std::uint64_t dice = prng_.below(1000);
    if (dice < 500) {
      deliver(a, b, wildness);
    } else if (dice < 700) {
      world_.flush(a, prng_.chance(1, 4) ? 1 : SIZE_MAX);
    } else if (dice < 820) {
      world_.propose(a, "v" + std::to_string(++values_), prng_.chance(1, 2) ? b : NodeId());
    } else if (dice < 835 && world_.running(a)) {
      world_.read(a, ++tokens_);
    } else if (dice < 900) {
      world_.pass(Duration::millis(prng_.between(0, 60)));
    } else {
      disturb(a, b, dice, wildness);
    }
  }

  void heal_links() {
    for (NodeId a : world_.nodes()) {
      for (NodeId b : world_.nodes()) {
        if (a < b) {
          world_.heal(a, b);
        }
      }
    }
  }

  // Whoever runs is connected, and has time to elect a leader; that may begin a change.
  void lull() {
    heal_links();
    world_.advance(Duration::millis(prng_.between(0, 1500)));
    for (NodeId node : world_.nodes()) {
      if (changes_ && world_.running(node) && world_.core(node).serving() && prng_.chance(1, 2)) {
        change(node);
      }
    }
  }

  // Any set to any set; most are like the one before.
  void change(NodeId node) {
    std::vector<Member> members;
    const bool far = prng_.chance(1, 3);
    for (NodeId other : world_.nodes()) {
      const bool in = world_.judge().membership().find(other) != nullptr;
      if (far ? prng_.chance(1, 2) : in != prng_.chance(1, 5)) {
        members.push_back(Member{
            .node = other, .incarnation = {}, .observer = prng_.chance(1, 8), .address = {}});
      }
    }
    world_.change(node, std::move(members));
  }

  void deliver(NodeId a, NodeId b, std::uint64_t wildness) {
    const std::size_t waiting = world_.in_flight(a, b);
    if (waiting == 0) {
      return;
    }
    const bool reorder = wildness >= 2 && prng_.chance(1, 8);
    const std::size_t index = reorder ? prng_.below(waiting) : 0;
    if (wildness >= 1 && prng_.chance(1, 25)) {
      world_.drop_one(a, b, index);
      return;
    }
    if (wildness >= 3 && prng_.chance(1, 25)) {
      world_.duplicate(a, b, index);
    }
    world_.deliver(a, b, index);
  }

  void disturb(NodeId a, NodeId b, std::uint64_t dice, std::uint64_t wildness) {
    if (dice < 908 && world_.running(a)) {
      world_.crash(a);
      if (prng_.chance(1, 2)) {
        world_.refuse(a);
      }
    } else if (dice < 940 && !world_.running(a)) {
      lose_or_not(a);
      world_.set_early_commit(a, !releases_ || prng_.chance(2, 3));
      world_.restart(a);
    } else if (dice < 950 && world_.running(a)) {
      world_.stand(a);
    } else if (dice < 960 && a != b) {
      wildness == 0 ? world_.reconnect(a, b) : world_.cut(a, b);
    } else if (dice < 985 && a != b) {
      world_.heal(a, b);
    } else if (dice >= 992 && changes_ && world_.running(a)) {
      change(a);
    } else if (dice < 990 && world_.running(a) && !world_.applied(a).empty()) {
      world_.trim(a, Slot(world_.applied(a).size()));
    }
  }

  // Only one disk may lose something at a time: until the log has readmitted it, and that is
  // sealed, another loss could be of the last copy of something.
  bool may_lose(NodeId node) const {
    if (loser_ == NodeId() || loser_ == node) {
      return true;
    }
    const Journal::State& disk = world_.journal(loser_).durable();
    const Member* member = world_.judge().membership().find(loser_);
    return world_.judge().sealed() &&
           (member == nullptr ||
            (!disk.doubtful && disk.identity.incarnation == member->incarnation));
  }

  void lose_or_not(NodeId node) {
    const Member* member = world_.judge().membership().find(node);
    if (changes_ && (member == nullptr || member->observer)) {
      return;  // it may be a voter of a change under way, and then its loss would count
    }
    if (member->observer) {
      if (prng_.chance(1, 3)) {
        world_.wipe(node);
      }
      return;
    }
    const bool loses = prng_.chance(1, 3) && may_lose(node);
    if (loses && wipes_ && prng_.chance(1, 2)) {
      loser_ = node;
      world_.wipe(node);
    } else if (reboots_ && prng_.chance(1, 2)) {
      loser_ = loses ? node : loser_;
      world_.reboot(node, loses ? 1 + prng_.below(6) : 0);
    }
  }

  Prng prng_;
  Faults faults_;
  bool wipes_ = false;
  bool reboots_ = false;
  bool changes_ = false;
  bool releases_ = false;
  NodeId loser_;
  World world_;
  int values_ = 0;
  std::uint64_t tokens_ = 0;
};

std::uint64_t number_in(const char* variable, std::uint64_t otherwise) {
  const char* text = std::getenv(variable);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

TEST(PaxosRandom, what_was_chosen_stays_chosen) {
  const std::uint64_t first = number_in("SYNOD_FIRST_SEED", 1);
  const std::uint64_t end = first + number_in("SYNOD_SEEDS", 100);
  for (std::uint64_t seed = first; seed < end; ++seed) {
    Chaos chaos(seed, PlantedBug::none);
    ASSERT_EQ(chaos.run(1500), "") << "seed " << seed;
    ASSERT_EQ(chaos.heal(), "") << "seed " << seed;
  }
}

TEST(PaxosRandom, early_commits_deliver_only_what_is_chosen) {
  const std::uint64_t first = number_in("SYNOD_FIRST_SEED", 1);
  const std::uint64_t end = first + number_in("SYNOD_SEEDS", 100);
  for (std::uint64_t seed = first; seed < end; ++seed) {
    Chaos chaos(seed, PlantedBug::none, Faults::with_lulls);
    ASSERT_EQ(chaos.run(1000), "") << "seed " << seed;
    ASSERT_EQ(chaos.heal(), "") << "seed " << seed;
  }
}

// One for each invariant of early_commit.h.
TEST(PaxosRandom, planted_bugs_of_early_commits_are_found) {
  constexpr std::uint64_t seeds_max = 200;
  for (const PlantedBug bug :
       {PlantedBug::early_commit_across_change, PlantedBug::early_commit_before_flush,
        PlantedBug::early_commit_not_read, PlantedBug::early_commit_as_chosen}) {
    std::string verdict;
    std::uint64_t seed = 0;
    while (verdict.empty() && ++seed <= seeds_max) {
      verdict = Chaos(seed, bug, Faults::with_lulls).run(1000);
    }
    EXPECT_NE(verdict, "") << "planted bug " << static_cast<int>(bug);
    std::cout << "seed " << seed << ": " << verdict << '\n';
  }
}

// The judge must not share the bugs' assumptions: each is found.
class Planted : public ::testing::TestWithParam<PlantedBug> {};

TEST_P(Planted, is_found) {
  constexpr std::uint64_t seeds_max = 1000;
  // Only a leader that serves changes the members.
  const Faults faults =
      GetParam() == PlantedBug::membership_one_quorum ? Faults::with_lulls : Faults::constant;
  std::uint64_t seed = 1;
  while (seed <= seeds_max && Chaos(seed, GetParam(), faults).run(1500).empty()) {
    ++seed;
  }
  RecordProperty("seed", static_cast<int>(seed));
  EXPECT_LE(seed, seeds_max);
}

INSTANTIATE_TEST_SUITE_P(PaxosRandom, Planted,
                         ::testing::Values(PlantedBug::answer_before_flush,
                                           PlantedBug::count_leader_at_send,
                                           PlantedBug::membership_one_quorum,
                                           PlantedBug::mix_histories,
                                           PlantedBug::rolled_back_voter_votes));

}  // namespace
}  // namespace synod::paxos::testing
