// Coordinators whose log is gone while their snapshots are there: the disk of dataLogDir was
// replaced or is not mounted. They have forgotten what they promised; nobody may find an empty
// tree.
#include "coordination/coordinator/restarted_ensemble_test.h"

namespace synod::coordinator {
namespace {

constexpr const char* lost_path = "/data/log";

class LosingEnsemble : public RestartedEnsemble {
 public:
  LosingEnsemble(std::uint64_t seed, int size, std::size_t writes) : RestartedEnsemble(seed, size) {
    start_all();
    start_client();
    EXPECT_TRUE(write_more(writes));
    EXPECT_TRUE(settle());
    world().run_for(Duration::seconds(2));
  }

  void lose_log(int id) {
    machine(id).power_off();
    EXPECT_TRUE(machine(id).disk().remove_tree(lost_path));
    EXPECT_TRUE(machine(id).disk().sync_directory("/data"));
  }
  bool has(int id, const std::string& prefix) { return !machine(id).disk().peek(prefix).empty(); }
  bool votes(int id) {
    const Node* found = node(id);
    return found != nullptr && found->shared().view.votes;
  }
  std::string reason(int id) {
    const Node* found = node(id);
    return found == nullptr ? "" : found->shared().view.reason;
  }
};

TEST(LostLog, OneOfThreeAsksTheOthersAndVotesAgain) {
  LosingEnsemble e(51, 3, 200);
  e.lose_log(3);
  e.writer().resume();
  ASSERT_TRUE(e.write_more(50));
  e.restart(3);
  ASSERT_TRUE(
      e.world().run_until(e.world().now() + Duration::seconds(20), [&] { return e.votes(3); }));
  EXPECT_TRUE(e.has(3, "/data/snapshots.set-aside-1/snapshot-"));
  e.machine(1).power_off();
  ASSERT_TRUE(e.write_more(50));
  e.restart(1);
  ASSERT_TRUE(e.settle());
  EXPECT_EQ(e.missing(3), "");
}

TEST(LostLog, OneAloneRefusesAndSaysHowToGoOn) {
  LosingEnsemble e(52, 1, 200);
  e.lose_log(1);
  for (int start = 0; start < 2; ++start) {
    e.failures.clear();
    e.restart(1);
    e.world().run_for(Duration::seconds(5));
    EXPECT_NE(e.failures[1].find("synod data recover --dir=/data --id=1 --yes"), std::string::npos)
        << e.failures[1];
    EXPECT_TRUE(e.has(1, "/data/snapshots/snapshot-"));
  }
}

TEST(LostLog, OneAloneThatHadNoSnapshotYetRefusesToo) {
  LosingEnsemble e(53, 1, 5);
  ASSERT_FALSE(e.has(1, "/data/snapshots/snapshot-"));
  e.lose_log(1);
  e.restart(1);
  e.world().run_for(Duration::seconds(5));
  EXPECT_NE(e.failures[1].find("restore a backup"), std::string::npos) << e.failures[1];
}

// With an empty disk among them, which would found a new cluster if all were like it.
TEST(LostLog, ThreeDoNotBeginAnew) {
  for (const int empty : {0, 1, 3}) {
    LosingEnsemble e(54, 3, 200);
    for (int id = 1; id <= 3; ++id) {
      e.lose_log(id);
      if (id == empty) {
        e.machine(id).disk().wipe();
      }
    }
    for (int id = 1; id <= 3; ++id) {
      e.restart(id);
    }
    e.world().run_for(Duration::seconds(20));
    for (int id = 1; id <= 3; ++id) {
      EXPECT_FALSE(e.node(id)->shared().view.serving);
      EXPECT_TRUE(id == empty || e.has(id, "/data/snapshots/snapshot-"));
    }
    EXPECT_NE(e.reason(2).find("synod data recover --dir=/data --id=2 --members=1,2,3 --yes"),
              std::string::npos)
        << e.reason(2);
  }
}

// A copy of the log was left when it moved to another disk, and is found again.
TEST(LostLog, AnOldCopyOfTheLogIsNoLog) {
  LosingEnsemble e(55, 1, 5);
  const auto copy = e.machine(1).disk().peek(lost_path);
  e.writer().resume();
  ASSERT_TRUE(e.write_more(200));
  ASSERT_TRUE(e.settle());
  e.world().run_for(Duration::seconds(2));
  e.lose_log(1);
  sim::SimDisk& disk = e.machine(1).disk();
  ASSERT_TRUE(disk.make_directories(lost_path));
  for (const auto& [path, bytes] : copy) {
    ASSERT_TRUE(ports::write_file_atomically(disk, path, bytes));
  }
  e.restart(1);
  e.world().run_for(Duration::seconds(5));
  EXPECT_NE(e.failures[1].find("old copy"), std::string::npos) << e.failures[1];
  EXPECT_TRUE(e.has(1, "/data/snapshots/snapshot-"));
}

}  // namespace
}  // namespace synod::coordinator
