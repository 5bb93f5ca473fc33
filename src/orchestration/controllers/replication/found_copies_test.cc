// Restores in which nodes with replicated volumes return late.
#include "orchestration/controllers/replication/fake_cluster_test.h"
#include "orchestration/controllers/replication/removal.h"

namespace synod::services::replicas {
namespace {

class FoundCopies : public ReplicationController {
 protected:
  testing::AssertionResult says(const std::string& text) {
    return testing::AssertionResult(problems().find(text) != std::string::npos) << problems();
  }

  bool has_copy(const std::string& node, const std::string& id = "old") {
    return cluster().agents.at(node).copies.contains(id);
  }

  // Its owner has accepted an empty one.
  void run_on_local_volume() {
    lead_with(restored_epoch, {app_with("db")});
    run([this] { cluster().add_local_volume("db", "3"); });
  }

  void run_on_new_copies() {
    Resource recreated = resource("3", "4", restored_epoch);
    recreated.id = "new";
    in_store(recreated);
    lead_with(restored_epoch, {app_with("db")});
    confirm_all_returned();
  }
};

TEST_F(FoundCopies, ALocalVolumeThatMayBeStaleIsNotConverted) {
  run([this] {
    cluster().lead(restored_epoch, {app_with("db", {{core::replicas_label, "2"}})});
    cluster().add_local_volume("db");
  });
  EXPECT_TRUE(all().empty());
}

TEST_F(FoundCopies, AKnownResourceGetsNoEmptyVolume) {
  in_store(resource("1", "2", 1));
  on_nodes(resource("1", "2", 1));
  core::Record record = app_with("db");
  record.app.claims.push_back({volumes::Kind::named, "later", true});
  lead_with(restored_epoch, {record});
  EXPECT_EQ(usable_on("later"), "");
  confirm_all_returned();
  EXPECT_EQ(usable_on("later"), "1");
}

TEST_F(FoundCopies, AUserChoosesThemOverALocalVolume) {
  run_on_local_volume();
  rejoin({"5", "6"}, resource("5", "6", 1));
  EXPECT_EQ(usable_on(), "");
  EXPECT_TRUE(says("db on 3"));
  EXPECT_TRUE(says("synod volume promote old 5`"));
  EXPECT_EQ(change("old", "promote", "5"), 200);
  EXPECT_EQ(usable_on(), "5");
  EXPECT_EQ(all().at("old").record.sync, replication::Sync::current);
}

TEST_F(FoundCopies, AUserKeepsTheLocalVolume) {
  run_on_local_volume();
  rejoin({"5", "6"}, resource("5", "6", 1));
  EXPECT_TRUE(says("synod volume replicate old --off --lose-data"));
  EXPECT_EQ(change("old", "replicate", false), 422);
  EXPECT_EQ(change("shop/db", "replicate", false, true), 422);
  EXPECT_TRUE(has_copy("5") && has_copy("6"));
  EXPECT_EQ(change("old", "replicate", false, true), 200);
  EXPECT_FALSE(has_copy("5") || has_copy("6"));
  confirm_all_returned();
  EXPECT_EQ(problems(), "");
}

TEST_F(FoundCopies, TheOriginalOfAConversionIsNoRival) {
  run_on_local_volume();
  cluster().agents.at("3").directories.clear();
  rejoin({"5", "6"}, resource("5", "6", 1));
  EXPECT_EQ(usable_on(), "5");
}

// The node 2 was off while the volume became a local one.
TEST_F(FoundCopies, AStaleStandbyIsNotTheOnlyWayOn) {
  in_store(resource("1", "2", 1));
  cluster().agents.at("2").copies["old"] = resource("1", "2", 1);
  lead_with(restored_epoch, {app_with("db")});
  run([this] { cluster().add_local_volume("db"); });
  EXPECT_TRUE(says("db on 1"));
  EXPECT_EQ(change("old", "replicate", false, true), 200);
  EXPECT_TRUE(all().empty());
}

TEST_F(FoundCopies, SupersededOnesAreNamedAndKeptUntilAUserReturnsToThem) {
  run_on_new_copies();
  rejoin({"6"}, resource("5", "6", 1));
  EXPECT_TRUE(says(": 6 has other data for db"));
  EXPECT_TRUE(says("synod volume replicate new --off`"));
  EXPECT_TRUE(removal_view(*cluster().controller, "6")["refusal"].is_string());
  rejoin({"5"}, resource("5", "6", 1));
  EXPECT_EQ(usable_on(), "3");
  EXPECT_EQ(change("new", "replicate", false), 200);
  EXPECT_TRUE(says("synod volume promote old 5`"));
  EXPECT_EQ(change("old", "promote", "5"), 200);
  EXPECT_EQ(usable_on(), "5");
}

TEST_F(FoundCopies, AUserDeletesSupersededOnes) {
  run_on_new_copies();
  rejoin({"5", "6"}, resource("5", "6", 1));
  EXPECT_TRUE(says("synod volume replicate old-unused --off --lose-data"));
  EXPECT_EQ(change("old-unused", "replicate", false), 422);
  EXPECT_EQ(change("old-unused", "replicate", false, true), 200);
  EXPECT_FALSE(has_copy("5") || has_copy("6"));
  EXPECT_EQ(usable_on(), "3");
  EXPECT_EQ(problems(), "");
}

// Both of the backup's copies were discarded, and the volume was restored on other nodes.
TEST_F(FoundCopies, ARecordIsNotConfirmedBesideLaterCopiesOfItsVolume) {
  Resource later = resource("5", "6", 2);
  later.id = "later";
  in_store(resource("7", "8", 1));
  lead(restored_epoch);
  rejoin({"5", "6"}, later);
  rejoin({"7", "8"}, resource("7", "8", 1));
  EXPECT_EQ(usable_on(), "");
  EXPECT_TRUE(says("also has the replicated volume later-unused"));
  EXPECT_EQ(change("old", "replicate", false, true), 200);
  EXPECT_EQ(usable_on(), "5");
}

// Its other copy has moved twice since the backup.
TEST_F(FoundCopies, LaterCopiesOfAPromotedOneAreReportedAndNotOverwritten) {
  in_store(resource("1", "2", 1));
  cluster().agents = {{"1", {"10.0.0.1", {{"old", resource("1", "2", 1)}}}}};
  lead(restored_epoch);
  EXPECT_EQ(change("old", "promote", "1", true), 200);
  const Resource later = resource("5", "6", 2);
  rejoin({"5", "6"}, later);
  world_.run_for(Duration::seconds(200));
  EXPECT_TRUE(says("5 has other data for db"));
  EXPECT_EQ(cluster().agents.at("5").copies.at("old"), later);
  EXPECT_EQ(change("old-unused", "replicate", false, true), 200);
  world_.run_for(Duration::seconds(200));
  EXPECT_EQ(usable_on(), "1");
  EXPECT_FALSE(has_copy("5") && has_copy("6"));
  EXPECT_FALSE(says("other data"));
}

TEST_F(FoundCopies, ACopyThatAUserHasNotChosenStaysReported) {
  Resource chosen = resource("1", "2", 2);
  Resource other = resource("5", "6", 2);
  chosen.lineage = "a";
  other.lineage = "b";
  in_store(resource("1", "2", 1));
  cluster().agents = {{"1", {"10.0.0.1", {{"old", chosen}}}},
                      {"5", {"10.0.0.5", {{"old", other}}}}};
  lead(restored_epoch);
  EXPECT_EQ(change("old", "promote", "1", true), 200);
  EXPECT_TRUE(says("5 has other data for db"));
  cluster().write_time = Duration::seconds(5);
  run([this] { cluster().controller->store(all().at("old").record); });
  EXPECT_TRUE(says("5 has other data for db"));
}

TEST_F(FoundCopies, LaterCopiesOfOneThatWasGivenUpAreUsed) {
  in_store(resource("8", "9", 1));
  lead_with(restored_epoch, {app_with("db")});
  EXPECT_EQ(change("old", "replicate", false, true), 200);
  rejoin({"5", "6"}, resource("5", "6", 2));
  EXPECT_EQ(usable_on(), "5");
}

TEST_F(FoundCopies, ABackupFromTheirCreationDoesNotCreateThemAgain) {
  Resource record = resource("1", "2", 1);
  record.stage = Stage::creating;
  in_store(record);
  lead(restored_epoch);
  EXPECT_EQ(usable_on(), "");
  rejoin({"5", "6"}, resource("5", "6", 2));
  EXPECT_EQ(usable_on(), "5");
}

TEST_F(FoundCopies, ACreationOnLostNodesCanBeGivenUp) {
  Resource record = resource("8", "9", 1);
  record.stage = Stage::creating;
  in_store(record);
  lead_with(restored_epoch, {app_with("db")});
  EXPECT_EQ(change("old", "replicate", false, true), 200);
}

}  // namespace
}  // namespace synod::services::replicas
