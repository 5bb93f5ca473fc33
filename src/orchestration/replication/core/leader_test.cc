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
