// A whole machine is lost, with everything that leads: what ran there runs elsewhere within half a
// minute, with the patience that a master has by default.
#include <gtest/gtest.h>

#include "network/names/follower.h"
#include "sim/program/three_machines_test.h"

namespace synod::sim {
namespace {

void play(std::uint64_t seed, Duration session_timeout) {
  ThreeMachines room(seed, session_timeout);
  SimMachine& first = room.leading();
  room.run_app();
  ASSERT_GT(room.running_on(first), 0U) << room.all_runs();
  room.world().run_for(Duration::seconds(10));
  first.power_off();
  EXPECT_TRUE(room.wait(Duration::seconds(30), [&] { return room.runs_whole(); }))
      << room.all_runs();
  // Nothing else is started anew later.
  room.world().run_for(Duration::seconds(60));
  EXPECT_TRUE(room.runs_whole()) << room.all_runs();
}

TEST(LostMachine, with_all_that_leads_is_replaced_within_half_a_minute) {
  for (std::uint64_t seed = 1; seed <= 3 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    play(seed, Duration::seconds(2));
  }
}

TEST(LostMachine, so_it_is_where_sessions_last_longer) { play(1, Duration::seconds(10)); }

// The service table, as a data plane has it.
struct TableReader {
  TableReader(SimProcess& self, const ports::Address& scheduler)
      : directory(self.main_lane()), follower(self.main_lane(), self.network(), {}, directory) {
    follower.follow({{scheduler.host, scheduler.port}});
  }
  bool has_agent(const std::string& name) const {
    return directory.table().find(names::core::other_row(name + ".agent")) != nullptr;
  }
  bool has_instance_on(const std::string& name) const {
    return std::ranges::any_of(directory.table().find("web")->instances,
                               [&](const auto& one) { return one.second.host == name; });
  }

  names::Directory directory;
  names::Follower follower;
};

// The overlay has routes only to the agents in the table.
TEST(LostMachine, that_returns_is_in_the_table_as_soon_as_its_tasks) {
  for (std::int64_t later_s = 0; later_s < 4; ++later_s) {
    ThreeMachines room(1, Duration::seconds(2));
    SimMachine& first = room.leading();
    SimMachine& lost = *room.machines()[&first == room.machines()[0] ? 1 : 0];
    room.run_app();
    const SimProcess& reader = first.start("reader", [&](SimProcess& self) {
      return std::make_shared<TableReader>(self, ports::Address{first.address(), 8080});
    });
    const auto table = [&] { return reader.program<TableReader>(); };
    room.world().run_for(Duration::seconds(10));
    ASSERT_TRUE(table()->has_agent(lost.name()));
    lost.power_off();
    ASSERT_TRUE(room.wait(Duration::seconds(90), [&] { return !table()->has_agent(lost.name()); }));
    room.world().run_for(Duration::seconds(10 + later_s));
    ASSERT_FALSE(table()->has_instance_on(lost.name()));

    lost.power_on();
    room.start_agent_on(lost);
    first.start("user", [&](SimProcess& self) {
      return std::make_shared<Changer>(self, room.schedulers(), 1, 110);
    });
    ASSERT_TRUE(
        room.wait(Duration::seconds(30), [&] { return table()->has_instance_on(lost.name()); }));
    room.world().run_for(Duration::millis(200));
    EXPECT_TRUE(table()->has_agent(lost.name())) << later_s;
  }
}

}  // namespace
}  // namespace synod::sim
