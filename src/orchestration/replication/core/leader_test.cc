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

}  // namespace
}  // namespace synod::replication
