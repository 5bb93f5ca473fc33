#include "orchestration/controllers/autoscale/core/scaler.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "platform/base/prng.h"

namespace synod::autoscale {
namespace {

// An app whose instances burn a whole CPU while they start. Agents report every two seconds, and
// proxies every five. A load of 1000 keeps one instance at its target.
class World {
 public:
  explicit World(std::uint64_t seed) : prng(seed), is_throttled_(prng.below(2) == 0) {
    seen.policy = {1, 200, 0, 0, 60};
    seen.policy.cpu_percent = seed % 3 == 0 ? 0 : 50 + static_cast<std::uint32_t>(prng.below(31));
    seen.policy.requests_per_second = seed % 3 == 1 ? 0 : 100;
    seen.instances = 1 + static_cast<std::uint32_t>(prng.below(3));
    seen.allowed = seen.policy.max;
    seen.cpus_milli = seen.cpus_limit_milli = 500;
    seen.are_nodes_heard = true;
    load = std::int64_t{950} * seen.instances;
    run(20 + static_cast<int>(prng.below(10)));
  }

  // Returns how often the count has changed.
  int run(int seconds) {
    int changes = 0;
    for (int i = 0; i < seconds; ++i) {
      work();
      const std::uint32_t next = scaler.decide(seen).instances;
      check(next);
      changes += next == std::exchange(seen.instances, next) ? 0 : 1;
    }
    return changes;
  }

  Prng prng;
  Scaler scaler;
  Observation seen;
  std::int64_t load = 0;

 private:
  struct Process {
    std::int64_t started = 0;
    std::int64_t used_ms = 0;
  };

  void work() {
    ++second_;
    seen.now = seen.now + Duration::seconds(1);
    processes_.resize(seen.instances, {second_});
    seen.tasks.resize(seen.instances);
    const auto is_warm = [this](const Process& one) { return second_ - one.started >= 2; };
    const std::int64_t warm = std::max<std::int64_t>(1, std::ranges::count_if(processes_, is_warm));
    const std::int64_t now = load * (97 + static_cast<std::int64_t>(prng.below(7))) / 100;
    const std::int64_t share = now * seen.cpus_milli * seen.policy.cpu_percent / 100'000 / warm;
    for (std::size_t i = 0; i < processes_.size(); ++i) {
      Process& process = processes_[i];
      Task& task = seen.tasks[i];
      task.id = std::to_string(i) + "." + std::to_string(process.started);
      task.is_warm = is_warm(process);
      process.used_ms += std::min<std::int64_t>(task.is_warm ? share : 1000,
                                                is_throttled_ ? seen.cpus_milli : INT64_MAX);
      if (seen.are_nodes_heard && (second_ + static_cast<std::int64_t>(i)) % 2 == 0) {
        task.usage = Sample{second_ * 1000, process.used_ms};
      }
    }
    unreported_ = seen.are_nodes_heard ? unreported_ + static_cast<std::uint64_t>(now / 10) : 0;
    seen.requests += second_ % 5 == 0 ? std::exchange(unreported_, 0) : 0;
    heard_at_ = seen.are_nodes_heard ? second_ : heard_at_;
  }

  void check(std::uint32_t next) {
    EXPECT_GE(next, seen.policy.min);
    EXPECT_LE(next, std::max(seen.instances, std::min(seen.allowed, seen.policy.max)));
    if (next < seen.instances) {
      EXPECT_GE(second_ - changed_at_, seen.policy.scale_down_after_s);
      EXPECT_LE(second_ - heard_at_, 8);
      EXPECT_FALSE(seen.is_rolling_out);
    }
    changed_at_ = next == seen.instances ? changed_at_ : second_;
  }

  bool is_throttled_;
  std::vector<Process> processes_;
  std::int64_t second_ = 0;
  std::int64_t heard_at_ = 0;
  std::int64_t changed_at_ = 0;
  std::uint64_t unreported_ = 0;
};

void for_seeds(void (*story)(World&)) {
  for (std::uint64_t seed = 0; seed < 24 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    World world(seed);
    story(world);
  }
}

TEST(Scaler, follows_a_tenfold_load_within_30_seconds_and_returns) {
  for_seeds([](World& world) {
    const std::uint32_t first = world.seen.instances;
    world.load *= 10;
    world.run(30);
    EXPECT_GE(world.seen.instances * 1150, world.load);
    world.run(150);
    EXPECT_LE(world.seen.instances, first * 10);
    EXPECT_EQ(world.run(200), 0);
    world.load /= 10;
    world.run(200);
    EXPECT_EQ(world.seen.instances, first);
  });
}

TEST(Scaler, a_load_that_swings_within_the_window_causes_no_flapping) {
  for_seeds([](World& world) {
    for (int round = 0; round < 24; ++round) {
      world.load = round % 2 == 0 ? 4500 : 500;
      EXPECT_TRUE(world.run(25) == 0 || round < 10) << round;
    }
  });
}

TEST(Scaler, keeps_its_invariants_through_failovers_silence_rollouts_and_quotas) {
  for_seeds([](World& world) {
    for (int round = 0; round < 25; ++round) {
      world.load = static_cast<std::int64_t>(world.prng.below(12'000));
      world.seen.allowed = 1 + static_cast<std::uint32_t>(world.prng.below(15));
      world.seen.are_nodes_heard = world.prng.below(4) != 0;
      world.seen.is_rolling_out = world.prng.below(4) == 0;
      if (world.prng.below(4) == 0) {
        world.scaler = Scaler();
      }
      world.run(static_cast<int>(world.prng.below(150)));
    }
  });
}

// The count of an idle app after two windows in which only some of its instances run.
std::uint32_t count_when_idle(Scaler& scaler, Observation& seen, int running) {
  for (int second = 0; second < 120; ++second) {
    seen.now = seen.now + Duration::seconds(1);
    seen.tasks.clear();
    for (int i = 0; i < running; ++i) {
      seen.tasks.push_back({std::to_string(i), true, Sample{second, 0}});
    }
    seen.instances = scaler.decide(seen).instances;
  }
  return seen.instances;
}

TEST(Scaler, lost_instances_are_missing_data_but_those_that_never_ran_are_not) {
  for (const std::uint32_t cpu_percent : {0U, 50U}) {
    Scaler scaler;
    Observation seen{{},  {1, 10, cpu_percent, 50 - cpu_percent, 60}, 4, 10, 1000, 1000, false,
                     true};
    EXPECT_EQ(count_when_idle(scaler, seen, 2), 4U);
    EXPECT_EQ(count_when_idle(scaler, seen, 4), 1U);
    seen.instances = 8;
    EXPECT_EQ(count_when_idle(scaler, seen, 2), 1U);
  }
}

TEST(Scaler, a_new_leader_misses_unplaced_instances_only_while_a_node_is_silent) {
  Scaler scaler;
  Observation seen{{}, {1, 10, 50, 0, 60}, 4, 10, 1000, 1000};
  seen.unplaced = 2;
  EXPECT_EQ(count_when_idle(scaler, seen, 2), 4U);
  seen.are_nodes_heard = true;
  EXPECT_EQ(count_when_idle(scaler, seen, 2), 1U);
}

TEST(Scaler, follows_memory_and_does_not_shrink_on_stale_samples) {
  Scaler scaler;
  Observation seen{.policy = {.max = 10, .scale_down_after_s = 20, .memory_percent = 50},
                   .instances = 1,
                   .allowed = 10,
                   .are_nodes_heard = true,
                   .mem_milli = 100'000};
  std::int64_t at_ms = 0;
  // Each instance needs 10 MiB, and they share the rest.
  const auto count_with = [&](std::int64_t shared_milli, std::int64_t step_ms) {
    for (int second = 0; second < 120; ++second) {
      seen.now = seen.now + Duration::seconds(1);
      at_ms += step_ms;
      seen.tasks.clear();
      for (std::uint32_t i = 0; i < seen.instances; ++i) {
        seen.tasks.push_back(
            {std::to_string(i), true, Sample{at_ms, 0, 10'000 + shared_milli / seen.instances}});
      }
      seen.instances = scaler.decide(seen).instances;
    }
    return seen.instances;
  };
  EXPECT_EQ(count_with(40'000, 1000), 1U);
  EXPECT_EQ(count_with(160'000, 1000), 4U);
  EXPECT_EQ(count_with(0, 0), 4U);
  EXPECT_EQ(count_with(0, 1000), 1U);
}

TEST(Scaler, a_surge_and_starting_instances_are_no_load) {
  Scaler scaler;
  Observation seen{{}, {1, 10, 50}, 1, 10, 1000, 1000, true, true};
  for (std::int64_t ms = 0; ms < 60'000; ms += 1000) {
    seen.now = seen.now + Duration::seconds(1);
    seen.tasks = {{"old", true, Sample{ms, ms / 2}},
                  {"new", true, Sample{ms, ms / 2}},
                  {"starting", false, Sample{ms, ms * 4}}};
    EXPECT_EQ(scaler.decide(seen).instances, 1U);
  }
}

}  // namespace
}  // namespace synod::autoscale
