#include "platform/ports/submit.h"

#include <gtest/gtest.h>

#include <memory>
#include <numeric>
#include <vector>

#include "sim/machine.h"
#include "sim/world.h"

namespace synod::ports {
namespace {

// The queues hold three tasks, and later work is submitted while earlier work still waits for room.
TEST(Submit, KeepsTheOrderWhenQueuesAreFull) {
  sim::WorldOptions options;
  options.lane_tasks_max = 3;
  sim::World world(options);
  auto& machine =
      world.add_machine({.name = "a", .address = "10.0.0.1", .disk = {}, .clock_offset = {}});
  std::vector<int> started;
  std::vector<int> finished;
  bool is_void_done = false;
  machine.start("submitter", [&](sim::SimProcess& self) -> sim::Program {
    Lane& home = self.main_lane();
    Lane& worker = self.add_lane("worker");
    for (int burst = 0; burst < 10; ++burst) {
      home.after(Duration::micros(std::int64_t{300} * burst), [&, burst] {
        for (int i = burst * 10; i < burst * 10 + 10; ++i) {
          submit(
              home, worker,
              [&started, number = std::make_unique<int>(i)]() mutable {
                started.push_back(*number);
                return std::move(number);
              },
              [&finished](std::unique_ptr<int> number) { finished.push_back(*number); });
        }
      });
    }
    submit(
        home, worker, [] {}, [&is_void_done] { is_void_done = true; });
    return nullptr;
  });
  world.run_for(Duration::seconds(1));
  std::vector<int> expected(100);
  std::iota(expected.begin(), expected.end(), 0);
  EXPECT_EQ(started, expected);
  EXPECT_EQ(finished, expected);
  EXPECT_TRUE(is_void_done);
}

}  // namespace
}  // namespace synod::ports
