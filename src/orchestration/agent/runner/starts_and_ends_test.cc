// Starts in turns, ends that do not come, and what an earlier agent left: on a simulated machine.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/agent/os/sweep.h"
#include "orchestration/agent/runner/start_line.h"
#include "orchestration/agent/runner/strays.h"
#include "sim/machine.h"
#include "sim/world.h"

namespace synod::agent {
namespace {

core::ContainerId id_of(std::uint64_t number) { return uuid_from_words(1, number); }

// Processes that nothing ends.
class Unkillable final : public ports::Processes {
 public:
  Result<std::unique_ptr<ports::Child>> spawn(ports::Lane&, const ports::ProcessSpec&) override {
    return Error{ErrorCode::unsupported, "not here"};
  }
  std::unique_ptr<ports::ProcessWatch> watch(ports::Lane&, ports::ProcessId, Exited) override {
    return nullptr;
  }
  Status signal(ports::ProcessId, int) override { return {}; }
  Status signal_group(ports::ProcessId, int) override { return {}; }
  Result<ports::ProcessId> find(std::int64_t pid) override { return ports::ProcessId{pid, 1}; }
  bool alive(ports::ProcessId) override { return true; }
  std::vector<ports::RunningProcess> find_by_environment(const std::string& name,
                                                         const std::string& value) override {
    ++looks;
    std::vector<ports::RunningProcess> found;
    for (const ports::RunningProcess& process : all) {
      const auto it = process.env.find(name);
      if (it != process.env.end() && it->second == value) {
        found.push_back(process);
      }
    }
    return found;
  }
  ports::ProcessId self() const override { return {1, 1}; }

  std::vector<ports::RunningProcess> all;
  int looks = 0;
};

class StartsAndEnds : public ::testing::Test {
 protected:
  StartsAndEnds() {
    process_ = &world_.add_machine(sim::MachineOptions{}).start("agent", [](sim::SimProcess&) {
      return std::make_shared<int>(0);
    });
    world_.run_for(Duration::millis(10));
  }

  ports::Lane& lane() { return process_->main_lane(); }
  void in_agent(std::function<void()> what, Duration then = Duration::millis(1)) {
    process_->main_lane().deliver(world_.now(), std::move(what));
    world_.run_for(then);
  }

  sim::World world_{sim::WorldOptions{}};
  sim::SimProcess* process_ = nullptr;
  Unkillable processes_;
};

TEST_F(StartsAndEnds, a_few_start_at_a_time_in_the_order_in_which_they_came) {
  std::unique_ptr<StartLine> line;
  std::vector<std::uint64_t> begun;
  in_agent([&] {
    line = std::make_unique<StartLine>(lane(), 2);
    for (std::uint64_t i = 0; i < 6; ++i) {
      line->enter(id_of(i), [&begun, i] { begun.push_back(i); });
    }
  });
  using Numbers = std::vector<std::uint64_t>;
  EXPECT_EQ(begun, (Numbers{0, 1}));
  in_agent([&] {
    EXPECT_TRUE(line->leave(id_of(3)));   // not wanted any more
    EXPECT_FALSE(line->leave(id_of(1)));  // up
    EXPECT_FALSE(line->leave(id_of(1)));
  });
  EXPECT_EQ(begun, (Numbers{0, 1, 2}));
  // Those that hang as they start hold up nobody for long.
  world_.run_for(StartLine::place_time * 3);
  EXPECT_EQ(begun, (Numbers{0, 1, 2, 4, 5}));
  EXPECT_EQ(line->waiting(), 0U);
  in_agent([&] { line.reset(); });
}

TEST_F(StartsAndEnds, what_cannot_be_killed_is_looked_for_less_and_less_and_told) {
  processes_.all = {{{77, 1}, {"cp"}, {{"SYNOD_CONTAINER", "c1"}}}};
  std::string told;
  bool ended = false;
  in_agent([&] {
    sweep_and_read({lane(),
                    process_->disk(),
                    processes_,
                    {},
                    "c1",
                    "",
                    [&told](const std::string& what) { told += what; }},
                   [&ended](const std::optional<Bytes>&) { ended = true; });
  });
  world_.run_for(Duration::millis(200));
  EXPECT_GT(processes_.looks, 5);  // most go within milliseconds
  EXPECT_EQ(told, "");
  world_.run_for(Duration::seconds(60));
  EXPECT_NE(told.find("77"), std::string::npos);
  EXPECT_EQ(told.find("77"), told.rfind("77"));  // once
  const int before = processes_.looks;
  world_.run_for(Duration::seconds(600));
  EXPECT_LE(processes_.looks - before, 62);
  EXPECT_FALSE(ended);
  processes_.all.clear();
  world_.run_for(Duration::seconds(11));
  EXPECT_TRUE(ended);
}

TEST_F(StartsAndEnds, only_what_was_started_for_this_work_directory_is_a_stray) {
  const auto add = [this](const std::string& id, const std::string& work_dir,
                          const std::string& endpoint, bool here = true) {
    processes_.all.push_back({{77, 1},
                              {"synod"},
                              {{"SYNOD_CONTAINER", id},
                               {"SYNOD_ENDPOINT_FILE", work_dir + "/meta/endpoint"},
                               {"MESOS_AGENT_ENDPOINT", endpoint}},
                              here});
  };
  const auto id = [](char last) {
    return std::string("00000000-0000-0000-0000-00000000000") + last;
  };
  const std::string known = id('1');
  const std::string stray = id('2');
  const std::string of_another_port = id('3');
  add(known, "/w", "10.0.0.1:5051");
  add(stray, "/w", "10.0.0.1:5051");
  add(of_another_port, "/w", "10.0.0.1:15051");
  add(id('4'), "/v", "10.0.0.1:5051");
  add(id('5'), "/w", "10.0.0.1:5051", false);
  add("./" + known, "/w", "10.0.0.1:5051");
  const auto strays = [&](std::uint16_t port, bool has_cgroups) {
    return find_strays(process_->disk(), processes_, "/w", port, has_cgroups, {known}).containers;
  };
  using Ids = std::set<std::string>;
  EXPECT_EQ(strays(5051, false), (Ids{stray}));
  EXPECT_EQ(strays(0, false), (Ids{stray, of_another_port}));
  EXPECT_EQ(strays(0, true), Ids{}) << "the kernel has none of them in such a cgroup";
}

}  // namespace
}  // namespace synod::agent
