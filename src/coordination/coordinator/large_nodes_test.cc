// jute.maxbuffer above ZooKeeper's default: what a client may write then goes through logs, links
// and snapshots.
#include "coordination/coordinator/restarted_ensemble_test.h"

namespace synod::coordinator {
namespace {

constexpr std::size_t size_bytes = 15 << 20;
constexpr const char* config = "jute.maxbuffer=16777216\n";

zkwire::CreateRequest create(const char* path, std::size_t size) {
  return {path, Bytes(size, 'x'), zkwire::open_acl(), 0, -1};
}

TEST(LargeNodes, AreEverywhereAndOutliveRestarts) {
  RestartedEnsemble e(25, 3);
  e.more_config = config;
  e.start_all();
  e.start_client();
  ASSERT_TRUE(e.write_more(20));
  EXPECT_EQ(e.ask(zkwire::OpCode::create, create("/large", size_bytes)), zkwire::Code::ok);
  // This one gets a snapshot: what the log had of it is gone.
  e.machine(3).power_off();
  e.machine(3).disk().wipe();
  ASSERT_TRUE(e.write_more(200));
  e.restart(3);
  ASSERT_TRUE(e.write_more(20));
  e.restart(1);
  ASSERT_TRUE(e.settle());
  for (int id = 1; id <= 3; ++id) {
    const znode::Node* node = e.node(id)->shared().state.tree().find("/large");
    ASSERT_NE(node, nullptr) << id;
    EXPECT_EQ(node->data().size(), size_bytes) << id;
  }
}

// It would take such a record of its log for damage.
TEST(LargeNodes, AreRefusedWhileAnOlderReleaseIsAMember) {
  RestartedEnsemble e(26, 3);
  e.more_config = config;
  e.releases[2] = Release{znode::rules_version_of_changes};
  e.start_all();
  e.start_client();
  ASSERT_TRUE(e.write_more(20));
  EXPECT_EQ(e.ask(zkwire::OpCode::create, create("/large", size_bytes)),
            zkwire::Code::marshalling_error);
  EXPECT_EQ(e.ask(zkwire::OpCode::create, create("/less", 3 << 20)), zkwire::Code::ok);
  ASSERT_TRUE(e.settle());
}

}  // namespace
}  // namespace synod::coordinator
