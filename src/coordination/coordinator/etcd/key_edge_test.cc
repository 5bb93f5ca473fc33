#include "coordination/coordinator/etcd/key_edge.h"

#include <gtest/gtest.h>

#include "sim/machine.h"
#include "sim/world.h"

namespace synod::coordinator::etcd {
namespace {

TEST(KeyEdge, a_namespace_leaves_room_for_the_reads_of_others) {
  sim::World world{{}};
  std::map<std::string, int> waiting;
  world.add_machine({.name = "m", .address = "10.0.0.1"}).start("edge", [&](sim::SimProcess& p) {
    Shared shared(p.gate(), 1);
    KeyEdge edge({p.main_lane(), shared, {p.main_lane(), [](const EdgeMessage&) {}}});
    for (const char* task : {"/shop", "/pay", ""}) {
      for (int i = 0; i < 40'000; ++i) {
        ++waiting[task];
        edge.barrier(task, [&waiting, task](keyspace::Failure) { --waiting[task]; });
      }
    }
    return std::make_shared<int>();
  });
  world.run_for(Duration::seconds(1));
  EXPECT_EQ(waiting["/shop"], 32'768);
  EXPECT_EQ(waiting["/pay"], 16'384);
  EXPECT_EQ(waiting[""], 16'384);
}

}  // namespace
}  // namespace synod::coordinator::etcd
