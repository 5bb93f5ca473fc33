// Storms over voters: what was acknowledged stays, in its order, on all of them.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>

#include "sim/consensus/voter.h"
#include "sim/faults.h"
#include "sim/network.h"

namespace synod::sim::consensus {
namespace {

FaultOptions draw_faults(Prng& prng) {
  FaultOptions faults;
  faults.gap_max = Duration::millis(prng.between(60, 1500));
  faults.outage_max = Duration::millis(prng.between(500, 4000));
  faults.break_streams = 0;
  faults.slow_link = 0;
  for (std::uint64_t* weight :
       {&faults.kill, &faults.power, &faults.power_at_operation, &faults.power_all, &faults.pause,
        &faults.isolate, &faults.cut_links, &faults.slow_disk, &faults.take_turns}) {
    if (prng.chance(1, 3)) {
      *weight = 0;
    }
  }
  faults.kill += 1;
  return faults;
}

class Storm {
 public:
  Storm(std::uint64_t seed, PlantedBug planted, std::ostream* trace)
      : draws_(Prng(seed).fork()), planted_(planted), bus_(world_), world_(options(seed, trace)) {
    bus_.lost_once_in = draws_.chance(1, 2) ? 30 + draws_.below(300) : 0;
    voters_ = draws_.chance(1, 4) ? 5 : 3;
    std::vector<SimMachine*> machines;
    for (std::uint32_t node = 1; node <= voters_; ++node) {
      MachineOptions machine;
      machine.name = fmt::format("n{}", node);
      machine.address = fmt::format("10.0.0.{}", node);
      machine.clock_drift_ppm = draws_.between(-10'000, 10'000);
      machine.disk.flush_latency_max = Duration::micros(draws_.between(200, 20'000));
      machines.push_back(&world_.add_machine(machine));
    }
    faults_ = std::make_unique<Faults>(
        world_, machines, std::vector<SimMachine*>{}, draw_faults(draws_),
        [this](SimMachine& machine) -> SimProcess& {
          const NodeId self(static_cast<std::uint32_t>(machine.name()[1] - '0'));
          return machine.start("voter", [this, self](SimProcess& process) {
            return std::make_shared<Voter>(process, bus_, ledger_, self, voters_, planted_);
          });
        });
  }

  std::vector<std::string> run() {
    faults_->start_all();
    propose_later();
    world_.run_for(Duration::seconds(2));
    faults_->begin(world_.now() + Duration::millis(draws_.between(3000, 12000)));
    world_.run_for(Duration::seconds(13));
    faults_->calm();
    world_.run_for(Duration::seconds(6));
    proposing_ = false;
    const bool recovered = world_.run_until(world_.now() + Duration::seconds(30), [this] {
      last_ = last_ || propose("last");
      for (std::uint32_t node = 1; node <= voters_; ++node) {
        const Voter* voter = bus_.find(NodeId(node));
        if (voter == nullptr || voter->chosen().empty() || voter->chosen().back() != "last") {
          return false;
        }
      }
      return true;
    });
    if (!recovered) {
      std::string states;
      for (std::uint32_t node = 1; node <= voters_; ++node) {
        const Voter* voter = bus_.find(NodeId(node));
        states += voter == nullptr ? " gone;" : " " + voter->describe() + ";";
      }
      findings_.push_back("liveness: 36 s after the calm:" + states);
    }
    judge();
    return findings_;
  }

  std::size_t acknowledged() const {
    return static_cast<std::size_t>(
        std::count_if(ledger_.proposals.begin(), ledger_.proposals.end(),
                      [](const auto& one) { return one.second.acknowledged.has_value(); }));
  }
  World& world() { return world_; }

 private:
  static WorldOptions options(std::uint64_t seed, std::ostream* trace) {
    WorldOptions result;
    result.seed = seed;
    result.trace = trace;
    return result;
  }

  bool propose(const std::string& value) {
    for (std::uint32_t node = 1; node <= voters_; ++node) {
      Voter* voter = bus_.find(NodeId(node));
      if (voter != nullptr && !voter->process().paused() && voter->propose(value)) {
        return true;
      }
    }
    return false;
  }

  void propose_later() {
    world_.after(Duration::micros(draws_.between(100, 30'000)), [this] {
      if (proposing_) {
        // Every voter that believes to lead gets one.
        for (std::uint32_t node = 1; node <= voters_; ++node) {
          Voter* voter = bus_.find(NodeId(node));
          if (voter != nullptr && !voter->process().paused()) {
            voter->propose(fmt::format("v{}-{}", ++proposals_, node));
          }
        }
        propose_later();
      }
    });
  }

  void judge() {
    std::vector<std::string> longest;
    for (std::uint32_t node = 1; node <= voters_; ++node) {
      const Voter* voter = bus_.find(NodeId(node));
      if (voter == nullptr) {
        continue;
      }
      const std::vector<std::string>& chosen = voter->chosen();
      const std::size_t common = std::min(chosen.size(), longest.size());
      for (std::size_t i = 0; i < common; ++i) {
        if (chosen[i] != longest[i]) {
          findings_.push_back(fmt::format("slot {} is {} on {} and {} elsewhere", i + 1, chosen[i],
                                          node, longest[i]));
          break;
        }
      }
      if (chosen.size() > longest.size()) {
        longest = chosen;
      }
    }
    std::map<std::string, std::size_t> slots;
    for (std::size_t i = 0; i < longest.size(); ++i) {
      if (!longest[i].empty() && !slots.try_emplace(longest[i], i + 1).second) {
        findings_.push_back("chosen twice: " + longest[i]);
      }
    }
    judge_acknowledged(slots);
  }

  void judge_acknowledged(const std::map<std::string, std::size_t>& slots) {
    // In the order of proposing; `floor` is the greatest slot acknowledged before.
    std::map<std::size_t, std::pair<std::string, bool>> events;
    for (const auto& [value, proposal] : ledger_.proposals) {
      events[proposal.proposed] = {value, false};
      if (proposal.acknowledged) {
        events[*proposal.acknowledged] = {value, true};
      }
    }
    std::size_t floor = 0;
    std::map<std::string, std::size_t> floors;
    for (const auto& [at, event] : events) {
      const auto& [value, acknowledged] = event;
      auto slot = slots.find(value);
      if (!acknowledged) {
        floors[value] = floor;
        continue;
      }
      if (slot == slots.end()) {
        findings_.push_back("acknowledged and lost: " + value);
        continue;
      }
      if (slot->second <= floors[value]) {
        findings_.push_back("chosen before what was acknowledged before it: " + value);
      }
      floor = std::max(floor, slot->second);
    }
  }

  Prng draws_;
  PlantedBug planted_;
  std::vector<std::string> findings_;
  Ledger ledger_;
  Bus bus_;  // outlives the voters in the world
  World world_;
  std::uint32_t voters_ = 3;
  std::unique_ptr<Faults> faults_;
  std::uint64_t proposals_ = 0;
  bool proposing_ = true;
  bool last_ = false;
};

std::uint64_t number_from(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 0);
}

TEST(Consensus, nothing_acknowledged_is_lost_in_any_storm) {
  const std::uint64_t first = number_from("SIM_SEED", 1);
  const std::uint64_t count = number_from("SIM_SEEDS", 20);
  std::ostream* trace = std::getenv("SIM_TRACE") != nullptr ? &std::cout : nullptr;
  std::size_t acknowledged = 0;
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    Storm run(seed, PlantedBug::none, trace);
    for (const std::string& finding : run.run()) {
      ADD_FAILURE() << "SIM_SEED=" << seed << ": " << finding;
    }
    acknowledged += run.acknowledged();
  }
  EXPECT_GT(acknowledged, 200 * count);
}

TEST(Consensus, same_seed_same_digest) {
  std::uint64_t digests[2];
  for (std::uint64_t& digest : digests) {
    Storm run(7, PlantedBug::none, nullptr);
    run.run();
    digest = run.world().digest();
  }
  EXPECT_EQ(digests[0], digests[1]);
}

// What one seed finds, in a process of its own: a bug that the journal's own checks stop first
// ends it, and is not counted as found.
bool finds(std::uint64_t seed, PlantedBug bug) {
  const pid_t child = fork();
  if (child == 0) {
    const std::vector<std::string> found = Storm(seed, bug, nullptr).run();
    if (!found.empty()) {
      std::cout << "found with seed " << seed << ": " << found.front() << std::endl;
    }
    _exit(found.empty() ? 0 : 1);
  }
  int status = 0;
  EXPECT_EQ(waitpid(child, &status, 0), child);
  return WIFEXITED(status) && WEXITSTATUS(status) == 1;
}

void expect_found(PlantedBug bug) {
#ifdef __SANITIZE_ADDRESS__
  GTEST_SKIP() << "which seed finds it is the same in every build";
#endif
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    if (finds(seed, bug)) {
      return;
    }
  }
  ADD_FAILURE() << "not found in 200 seeds";
}

TEST(Consensus, an_answer_before_the_flush_is_found) {
  expect_found(PlantedBug::answer_before_flush);
}
TEST(Consensus, a_leader_counted_at_its_send_is_found) {
  expect_found(PlantedBug::count_leader_at_send);
}
TEST(Consensus, an_early_commit_before_the_flush_is_found) {
  expect_found(PlantedBug::early_commit_before_flush);
}
TEST(Consensus, mixed_histories_are_found) { expect_found(PlantedBug::mix_histories); }

}  // namespace
}  // namespace synod::sim::consensus
