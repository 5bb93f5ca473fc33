#include "orchestration/controllers/replication/fake_cluster_test.h"

namespace synod::services::replicas {
namespace {

class ReplicationRebuild : public ReplicationController {
 protected:
  void lose_standby(const std::map<std::string, std::string>& labels = {}) {
    cluster().agents.at("1").free_cpus_milli = 1000;
    in_store(resource("1", "2", 1));
    lead_with(1, {app_with("db", labels)});
    cluster().agents.at("2").is_on = false;
  }

  const Resource& record_after(std::int64_t seconds) {
    world_.run_for(Duration::seconds(seconds));
    return all().at("old").record;
  }
};

TEST_F(ReplicationRebuild, AStandbyThatReturnsWithinTenMinutesIsReused) {
  lose_standby();
  const replication::Member standby = record_after(0).standby;
  EXPECT_EQ(record_after(580).standby, standby);
  cluster().agents.at("2").is_on = true;
  EXPECT_EQ(record_after(100).standby, standby);
  EXPECT_EQ(problems(), "");
  cluster().agents.at("2").is_on = false;
  EXPECT_EQ(record_after(620).standby.id, "3");
}

TEST_F(ReplicationRebuild, ALabelSetsTheWait) {
  lose_standby({{rebuild_label, "20m"}});
  EXPECT_EQ(record_after(1180).standby.id, "2");
  EXPECT_EQ(record_after(40).standby.id, "3");
  for (const char* wrong : {"", "600", "5s", "-10m", "soon"}) {
    const core::App app = app_with("db", {{rebuild_label, wrong}}).app;
    EXPECT_TRUE(cluster().controller->why_not(app).contains(rebuild_label)) << wrong;
  }
}

TEST_F(ReplicationRebuild, NobodyWaitsForARemovedNode) {
  lose_standby();
  cluster().agents.erase("2");
  EXPECT_EQ(record_after(120).standby.id, "3");
}

TEST_F(ReplicationRebuild, AReplacedCopyCanBePromotedIfThePrimaryIsLostDuringTheRebuild) {
  cluster().agents.at("3").catches_up = false;
  lose_standby({{rebuild_label, "30s"}});
  ASSERT_EQ(record_after(60).standby.id, "3");
  cluster().agents.at("2").is_on = true;
  EXPECT_EQ(change("old", "promote", "2", true), 422);  // the primary works
  cluster().agents.at("1").is_on = false;
  const std::int64_t spare_copy = record_after(30).standby.copy;
  EXPECT_TRUE(problems().contains("2 has an older copy that is whole")) << problems();
  EXPECT_EQ(change("old", "replicate", false, true), 422);
  EXPECT_EQ(change("old", "promote", "2"), 422);
  EXPECT_EQ(change("old", "promote", "2", true), 200);
  EXPECT_EQ(usable_on(), "2");
  EXPECT_EQ(record_after(0).standby.id, "3");
  EXPECT_GT(record_after(0).standby.copy, spare_copy);
  EXPECT_EQ(record_after(0).former, std::set<std::string>{"1"});
}

TEST(ReplicationRecord, OfAnEarlierReleaseKnowsNoDamage) {
  const auto record = replication::resource_from(*json::parse(R"({"format":1,"id":"old",
      "number":17000,"namespace":"/shop","epoch":5,"stage":"serving","sync":"current",
      "survivor":"none","volumes":{"db":"ready"},"size_mib":64})"));
  ASSERT_TRUE(record);
  EXPECT_EQ(record->integrity, replication::Integrity());
}

}  // namespace
}  // namespace synod::services::replicas
