#include "orchestration/replication/core/leader.h"

#include <gtest/gtest.h>

namespace synod::replication {
namespace {

Resource after_loss_of_primary(Stage stage, const std::map<std::string, Content>& volumes) {
  const Resource record{.stage = stage,
                        .sync = Sync::current,
                        .primary = {"a"},
                        .standby = {"b"},
                        .volumes = volumes};
  const Observation seen{.standby = Copy{{Link::standalone, Disk::up_to_date}},
                         .primary_silent = failover_after};
  return decide(decide(record, seen).next, seen).next;
}

TEST(ReplicationLeader, APendingImportHoldsUpNoOtherVolume) {
  const Resource next =
      after_loss_of_primary(Stage::serving, {{"db", Content::ready}, {"old", Content::to_import}});
  EXPECT_EQ(next.primary.id, "b");
  EXPECT_EQ(next.names(), std::set<std::string>{"db"});
}

TEST(ReplicationLeader, AnInterruptedImportHoldsUpNoOtherVolume) {
  const Resource next = after_loss_of_primary(
      Stage::importing, {{"db", Content::ready}, {"old", Content::to_import}});
  EXPECT_EQ(next.primary.id, "b");
  EXPECT_EQ(next.stage, Stage::serving);
  EXPECT_EQ(next.names(), std::set<std::string>{"db"});
}

TEST(ReplicationLeader, ACopyCountsOnlyIfNoTaskHasUsedTheOriginalSince) {
  const auto next_of = [](Stage stage, const Files& files) {
    const Resource record{.stage = stage,
                          .sync = Sync::current,
                          .primary = {"a"},
                          .standby = {"b"},
                          .volumes = {{"old", Content::to_import}, {"other", Content::to_import}},
                          .size_mib = 64};
    const Device device{Link::connected, Disk::up_to_date, Disk::up_to_date, true};
    const Observation seen{
        .primary = Copy{device, {}, files}, .standby = Copy{device}, .used = {"old", "other"}};
    const Resource next = decide(record, seen).next;
    return std::pair(next.stage, next.volumes.at("old"));
  };
  Files files{.is_mounted = true, .size_mib = 64, .import_mib = 1};
  EXPECT_EQ(next_of(Stage::serving, files), std::pair(Stage::importing, Content::to_import));
  files.is_copying = true;
  EXPECT_EQ(next_of(Stage::serving, files), std::pair(Stage::serving, Content::to_import));
  files.is_copying = false;
  files.imported = {"old"};
  EXPECT_EQ(next_of(Stage::importing, files), std::pair(Stage::importing, Content::to_import));
  files.imported = {"old", "other"};
  EXPECT_EQ(next_of(Stage::serving, files), std::pair(Stage::serving, Content::to_import));
  EXPECT_EQ(next_of(Stage::importing, files), std::pair(Stage::serving, Content::ready));
}

TEST(ReplicationLeader, AStandbyWithoutTheDataIsNotPromoted) {
  EXPECT_EQ(after_loss_of_primary(Stage::serving, {{"old", Content::to_import}}).primary.id, "a");
}

TEST(ReplicationLeader, AVolumeThatNoAppMountsAnyMoreIsNotImported) {
  const Resource record{.stage = Stage::serving,
                        .sync = Sync::current,
                        .primary = {"a"},
                        .standby = {"b"},
                        .volumes = {{"db", Content::ready}, {"large", Content::to_import}},
                        .size_mib = 64};
  const Observation seen{
      .primary = Copy{{Link::connected, Disk::up_to_date, Disk::up_to_date, true},
                      {},
                      {.is_mounted = true, .import_mib = 9000, .volumes = {"db"}}},
      .standby = Copy{{Link::connected, Disk::up_to_date}},
      .used = {"db"},
      .wants_switch = true};
  const Resource next = decide(decide(record, seen).next, seen).next;
  EXPECT_EQ(next.names(), std::set<std::string>{"db"});
  EXPECT_EQ(next.stage, Stage::releasing);
}

TEST(ReplicationLeader, AnInterruptedExportFailsOver) {
  const Resource next = after_loss_of_primary(Stage::exporting, {{"db", Content::ready}});
  EXPECT_EQ(next.primary.id, "b");
  EXPECT_EQ(next.stage, Stage::serving);
}

class ReplicationComparison : public testing::Test {
 protected:
  void decide_next() { record_ = with_next_epoch(decide(record_, seen_).next, 0); }

  void find(std::int64_t kib, bool has_ended) {
    primary().device.out_of_sync_kib = kib;
    primary().files.comparison = record_.integrity.comparison;
    primary().files.is_compared = has_ended;
    primary().files.is_verify_due = !has_ended;
    for (int round = 0; round < 3; ++round) {
      decide_next();
    }
  }

  Copy& primary() { return *seen_.primary; }  // NOLINT(bugprone-unchecked-optional-access)

  Resource record_{.stage = Stage::serving,
                   .sync = Sync::current,
                   .primary = {"a"},
                   .standby = {"b"},
                   .volumes = {{"db", Content::ready}},
                   .size_mib = 64};
  Observation seen_{.primary = Copy{{Link::connected, Disk::up_to_date, Disk::up_to_date, true},
                                    {},
                                    {.is_mounted = true, .size_mib = 64, .volumes = {"db"}}},
                    .standby = Copy{{Link::connected, Disk::up_to_date}, {.links = {"db"}}},
                    .used = {"db"},
                    .wall = {1234}};
};

TEST_F(ReplicationComparison, RunsToItsEndAndOverwritesNothing) {
  find(0, false);
  find(4, false);
  EXPECT_EQ(record_.integrity.differing_kib, 4);
  seen_.wants_switch = true;
  find(12, true);
  EXPECT_EQ(record_.integrity, (Integrity{.compared_at_ms = 1234, .differing_kib = 12}));
  EXPECT_EQ(record_.survivor, Survivor::none);
  EXPECT_EQ(record_.stage, Stage::serving);
}

TEST_F(ReplicationComparison, ThatAnOlderAgentBeganCountsToo) {
  find(4, true);
  EXPECT_TRUE(record_.keeps_both_versions());
}

TEST_F(ReplicationComparison, FollowsAnErrorOfTheFileSystemOnce) {
  primary().files.has_errors = true;
  decide_next();
  EXPECT_NE(record_.integrity.comparison, 0);
  find(0, true);
  primary().files.is_verify_due = true;
  decide_next();
  EXPECT_EQ(record_.integrity, (Integrity{.compared_at_ms = 1234, .has_errors = true}));
}

TEST_F(ReplicationComparison, TakesNewSpaceInLvmFromThePrimary) {
  primary().setup.is_in_group = true;
  seen_.size_mib_wanted = seen_.size_mib_allowed = 256;
  decide_next();
  EXPECT_EQ(record_.integrity, Integrity{.unerased_from_mib = 64});
  primary().files.size_mib = 256;
  decide_next();
  find(4, false);
  find(8, true);
  EXPECT_EQ(record_.integrity, Integrity());
  EXPECT_EQ(record_.survivor, Survivor::primary);
}

}  // namespace
}  // namespace synod::replication
