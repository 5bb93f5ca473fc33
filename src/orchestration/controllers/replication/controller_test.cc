#include "orchestration/controllers/replication/fake_cluster_test.h"

namespace synod::services::replicas {
namespace {

TEST_F(ReplicationController, ARestoreFindsAVolumeThatLaterCoordinatorsStored) {
  on_nodes(resource("1", "2", 3));
  lead(restored_epoch);
  ASSERT_EQ(all().size(), 1U);
  EXPECT_EQ(all().begin()->first, "old");
  EXPECT_FALSE(all().begin()->second.is_in_doubt);
}

TEST_F(ReplicationController, ARestoreFindsAVolumeWhoseCopiesHaveBothMoved) {
  in_store(resource("1", "2", 1));
  on_nodes(resource("3", "4", 2));
  lead(restored_epoch);
  EXPECT_EQ(all().at("old").record.primary.id, "3");
  EXPECT_FALSE(all().at("old").is_in_doubt);
}

TEST_F(ReplicationController, ARestoreCreatesNoEmptyVolumeBeforeItsNodesHaveJoinedAgain) {
  lead(restored_epoch);
  lead(restored_epoch + 1);
  EXPECT_TRUE(all().empty());
  EXPECT_TRUE(cluster().controller->unreplicated().contains("shop/db"));
  cluster().agents.insert({{"5", {"10.0.0.5"}}, {"6", {"10.0.0.6"}}});
  on_nodes(resource("5", "6", 1));
  world_.run_for(Duration::seconds(30));
  EXPECT_TRUE(all().contains("old"));
}

TEST_F(ReplicationController, ARestoreWaitsForAnAdministratorAndForEachKnownNode) {
  lead(restored_epoch);
  process_->machine().jump_wall(two_days);
  lead(restored_epoch + 1);
  EXPECT_TRUE(all().empty());
  cluster().agents["5"] = {.address = "10.0.0.5", .is_on = false};
  run([this] { EXPECT_FALSE(cluster().controller->expect_no_more_nodes()); });
  EXPECT_TRUE(all().empty());
  cluster().agents.erase("5");
  world_.run_for(Duration::seconds(30));
  EXPECT_EQ(all().size(), 1U);
  lead(restored_epoch + 2, "new");
  EXPECT_EQ(all().size(), 2U);
}

TEST_F(ReplicationController, ACopyFromAnEarlierRestoreDoesNotReplaceLaterWrites) {
  diverge();
  cluster().agents.at("1").is_on = true;
  world_.run_for(Duration::seconds(30));
  EXPECT_EQ(cluster().agents.at("1").copies.at("old").primary.id, "2");
  EXPECT_EQ(cluster().agents.at("2").copies.at("old").primary.id, "2");
}

TEST_F(ReplicationController, CopiesThatHaveBothContinuedNeedConsent) {
  restore(diverge(), {"1", "2"});
  EXPECT_TRUE(all().at("old").is_in_doubt);
}

TEST_F(ReplicationController, ARestoreShowsAlthoughAnEarlierOneHadMoreElections) {
  in_store(resource("1", "2", 1));
  on_nodes(resource("1", "2", restored_epoch + 5));
  lead(restored_epoch);
  cluster().agents.at("2").is_on = false;
  lead(restored_epoch + replication::zxid_epochs_skipped);
  EXPECT_TRUE(all().at("old").is_in_doubt);
}

TEST_F(ReplicationController, ANewVolumeWithoutTheLabelMayBeAReplicatedOneAfterARestore) {
  in_store(resource("1", "2", 1));
  on_nodes(resource("1", "2", 1));
  lead_with_new_app(1);
  EXPECT_FALSE(new_app_waits());
  lead_with_new_app(restored_epoch);
  EXPECT_TRUE(new_app_waits());
  lead_with_new_app(restored_epoch + 1, "1");
  EXPECT_FALSE(new_app_waits());
}

TEST_F(ReplicationController, ARestoreCreatesNoVolumeUntilAllHaveReturned) {
  for (const std::int64_t zxid_epoch : {restored_epoch, restored_epoch + 1}) {
    lead_with_new_app(zxid_epoch);
    EXPECT_TRUE(new_app_waits());
  }
  run([this] { EXPECT_FALSE(cluster().controller->expect_no_more_nodes()); });
  EXPECT_FALSE(new_app_waits());
  lead_with_new_app(restored_epoch + 2);
  EXPECT_FALSE(new_app_waits());
}

TEST_F(ReplicationController, ARestoreUsesNoCopyUntilAllHaveReturned) {
  for (const std::int64_t zxid_epoch : {restored_epoch, restored_epoch + 1}) {
    lead_with_known_volumes(zxid_epoch);
    EXPECT_EQ(known_volumes_waiting(), 2);
  }
  run([this] { EXPECT_FALSE(cluster().controller->expect_no_more_nodes()); });
  EXPECT_EQ(known_volumes_waiting(), 0);
  lead_with_known_volumes(restored_epoch + 2);
  EXPECT_EQ(known_volumes_waiting(), 0);
}

TEST_F(ReplicationController, ARestoreOutlastsANodeThatHasJoinedAndIsSilent) {
  cluster().agents.at("3").is_on = false;
  lead_with_new_app(restored_epoch);
  run([this] { EXPECT_FALSE(cluster().controller->expect_no_more_nodes()); });
  EXPECT_TRUE(new_app_waits());
  cluster().agents.erase("3");
  EXPECT_FALSE(new_app_waits());
}

TEST_F(ReplicationController, ARestoreHoldsEveryKindOfLocalDataAndNoOtherApp) {
  std::vector<core::Record> records(4);
  records[0].app.name = "shop/stateless";
  records[1].app.name = "shop/persistent";
  records[1].app.volumes.emplace_back();
  records[2].app.name = "shop/directory";
  records[2].app.keeps = core::Keeps::volumes;
  records[2].app.claims = {{volumes::Kind::directory, "/srv/db", true}};
  records[3].app.name = "shop/reader";
  records[3].app.claims = {{volumes::Kind::named, "db", false}};
  lead_with(restored_epoch, records);
  world_.run_for(Duration::seconds(600));
  const core::Core& core = cluster().controller->core();
  core::Instance never_ran;
  never_ran.index = 1;
  for (const auto& [name, entry] : core.apps()) {
    EXPECT_EQ(core::required_agent(core, entry, never_ran).agent_id == "-",
              name != "shop/stateless")
        << name;
  }
}

TEST_F(ReplicationController, ARestoreRejectsAPinThatMayExcludeTheNodeWithItsData) {
  lead_with_new_app(restored_epoch);
  core::App pinned = app_with("pinned", {{core::pin_label, "name=1"}}).app;
  EXPECT_NE(cluster().controller->why_not(pinned), "");
  confirm_all_returned();
  EXPECT_EQ(cluster().controller->why_not(pinned), "");
}

TEST_F(ReplicationController, ARestoreOfAnEmptyClusterAwaitsItsNodes) {
  cluster().stored = {{"@replicated:search", R"({"searched_epoch":0,"awaits_nodes":true})"}};
  lead_with(restored_epoch, {});
  EXPECT_EQ(problems(), "");
  lead_with_new_app(restored_epoch + 1);
  EXPECT_TRUE(new_app_waits());
  EXPECT_TRUE(problems().contains("NodesAwaited"));
}

TEST_F(ReplicationController, ANewClusterOnAnOldEnsembleAwaitsNobody) {
  lead_with(restored_epoch, {});
  lead_with_new_app(restored_epoch + 1);
  EXPECT_FALSE(new_app_waits());
}

TEST_F(ReplicationController, AnUpgradeDoesNotHoldTheAppsOfAClusterThatWasRestoredLongAgo) {
  cluster().stored = {{"@replicated:search",
                       R"({"searched_epoch":257,"expects_nodes":true,"awaits_nodes":false})"}};
  lead_with_known_volumes(restored_epoch + 5);
  EXPECT_EQ(known_volumes_waiting(), 0);
}

TEST_F(ReplicationController, ARecoveryWithReplicatedVolumesAwaitsDeadNodesToo) {
  in_store(resource("1", "2", 1));
  on_nodes(resource("1", "2", 1));
  cluster().agents.at("4").is_on = false;
  lead_with_new_app(restored_epoch);
  run([this] { EXPECT_FALSE(cluster().controller->expect_no_more_nodes()); });
  EXPECT_TRUE(new_app_waits(Duration::seconds(120)));
  cluster().agents.erase("4");
  EXPECT_FALSE(new_app_waits());
}

TEST_F(ReplicationController, APersistentVolumeThatWasSetAsideWaitsUntilAllNodesHaveReturned) {
  core::Record record;
  record.app.name = "shop/db";
  record.app.cpus_milli = 100;
  record.app.volumes.emplace_back();
  core::Instance& instance = record.instances.emplace_back();
  instance.index = 1;
  instance.agent_id = instance.home = "1";
  core::Offers offers;
  offers.offers.emplace_back().agent_id = "1";
  offers.offers[0].kept["shop/db.1"] = {};
  const auto is_withheld = [&] {
    std::optional<core::Event> narrowed;
    run([&] { cluster().controller->hear(offers, &narrowed); });
    return narrowed && std::get<core::Offers>(*narrowed).offers[0].kept.empty();
  };
  run([&] { cluster().lead(restored_epoch, {record}); });
  EXPECT_TRUE(is_withheld());
  run([this] { EXPECT_FALSE(cluster().controller->expect_no_more_nodes()); });
  EXPECT_FALSE(is_withheld());
}

TEST_F(ReplicationController, ElectionsDoNotAddUpToARestore) {
  lead(200);
  lead(300, "new");
  EXPECT_EQ(all().size(), 2U);
}

TEST_F(ReplicationController, ANewVolumeLeavesASupersededOneItsPort) {
  Resource recreated = resource("3", "4", restored_epoch);
  recreated.id = "recreated";
  recreated.number += 1;
  in_store(recreated);
  on_nodes(resource("1", "2", 1));
  lead(restored_epoch, "new");
  create_as_requested("shop/new");
  ASSERT_EQ(all().size(), 2U);
  for (const auto& [id, one] : all()) {
    EXPECT_NE(one.record.number, replication::first_number);
  }
}

TEST_F(ReplicationController, ASlowCreationDoesNotBlameTheNetwork) {
  Resource record = resource("1", "2", 1);
  record.stage = Stage::creating;
  in_store(record);
  cluster().agents.at("1").mounts = false;
  lead(1);
  world_.run_for(Duration::seconds(100));
  EXPECT_EQ(all().at("old").failure, "1 and 2 did not create their copies within two minutes");
}

TEST_F(ReplicationController, AFailoverDoesNotWaitForTheMasterToLoseTheTask) {
  in_store(resource("2", "1", 1));
  core::Record record;
  record.app.name = "shop/db";
  record.app.instances = 1;
  record.app.keeps = core::Keeps::volumes;
  record.app.claims = {{volumes::Kind::named, "db", true}};
  core::Instance& instance = record.instances.emplace_back();
  instance.index = 1;
  instance.task_id = "shop_db.1.earlier-1";
  instance.agent_id = instance.home = "1";
  instance.phase = core::Phase::running;
  run([&] { cluster().lead(1, {record}); });
  EXPECT_EQ(cluster().controller->core().apps().at("shop/db").instances.at(1).home, "2");
}

TEST_F(ReplicationController, AnotherNamespaceDoesNotKeepAVolumeFromItsSecondCopy) {
  const auto copies_with = [this](const std::set<std::string>& nodes) {
    for (auto& [id, agent] : cluster().agents) {
      agent.is_on = nodes.contains(id);
    }
    world_.run_for(Duration::seconds(200));
    const Resource& record = all().at("old").record;
    return record.primary.id + (record.sync == replication::Sync::current ? record.standby.id : "");
  };
  in_store(resource("1", "2", 1));
  lead_with(1, {app_with("db", {{core::replicas_label, "2"}, {rebuild_label, "90s"}})});
  run([this] { cluster().add_other_volume("3"); });
  ASSERT_EQ(copies_with({"1", "3"}), "13");
  const volumes::Catalog& catalog = cluster().controller->core().volumes();
  EXPECT_EQ(catalog.replicated().at({"/shop", "db"}).standby.id, "");
  EXPECT_EQ(copies_with({"1", "3", "4"}), "14");
  EXPECT_EQ(copies_with({"1", "3"}), "13");
  EXPECT_EQ(copies_with({"3"}), "3");
  EXPECT_TRUE(catalog.replicated().at({"/shop", "db"}).is_available);
  EXPECT_EQ(catalog.find({"3", "db"})->name_space, "/pay");
  core::Accept accept;
  accept.agent_id = "3";
  accept.apps.resize(2);
  for (core::AppLaunch& launch : accept.apps) {
    launch.app = cluster().controller->core().apps().at("shop/db").app;
    launch.tasks.emplace_back();
  }
  accept.apps[1].app.name = "pay/db";
  cluster().controller->add_aliases(&accept);
  EXPECT_EQ(accept.apps[0].tasks[0].existing, std::vector<std::string>{".alias@shop@db"});
  EXPECT_TRUE(accept.apps[1].tasks[0].existing.empty());
  copies_with({});  // a launch can be under way when a report is missed
  accept.apps[0].tasks[0].existing.clear();
  cluster().controller->add_aliases(&accept);
  EXPECT_EQ(accept.apps[0].tasks[0].existing, std::vector<std::string>{".alias@shop@db"});
  EXPECT_EQ(copies_with({"2", "3"}), "23");
  EXPECT_TRUE(catalog.replicated().at({"/shop", "db"}).is_available);
}

TEST_F(ReplicationController, AnAppThatFitsOnlyOnTheStandbyMovesThere) {
  const auto primary_with = [this](std::int64_t first, std::int64_t second) {
    cluster().agents.at("1").free_cpus_milli = first;
    cluster().agents.at("2").free_cpus_milli = second;
    world_.run_for(Duration::seconds(60));
    return all().at("old").record.primary.id;
  };
  in_store(resource("1", "2", 1));
  core::Record record;
  record.app.name = "shop/db";
  record.app.instances = 1;
  record.app.cpus_milli = 1000;
  record.app.claims = {{volumes::Kind::named, "db", true}};
  run([&] { cluster().lead(1, {record}); });
  EXPECT_EQ(primary_with(500, 900), "1");
  EXPECT_EQ(primary_with(1000, 4000), "1");
  EXPECT_EQ(primary_with(500, 1000), "2");
  EXPECT_EQ(primary_with(500, 1000), "2");
}

class ReplicationShutOut : public ReplicationController {
 protected:
  // With apps of these names, which share the volume.
  void start(const std::vector<std::string>& names = {"shop/db"}, std::int64_t disk_milli = 0) {
    for (auto& [id, agent] : cluster().agents) {
      agent.free_cpus_milli = 1000;
    }
    in_store(resource("1", "2", 1));
    std::vector<core::Record> records;
    for (const std::string& name : names) {
      core::App& app = records.emplace_back(app_with("db")).app;
      app.name = name;
      app.instances = 1;
      app.disk_milli = disk_milli;
    }
    lead_with(1, records);
  }

  // For that many seconds, the app is launched on the primary and ends at once.
  int switchovers_while_it_fails(int seconds, bool never_began) {
    int count = 0;
    run([&] { cluster().submit(core::Subscribed{world_.now()}); });
    for (int i = 0; i < seconds; ++i) {
      const std::string primary = all().at("old").record.primary.id;
      process_->main_lane().deliver(world_.now(),
                                    [&] { cluster().fail_launch(primary, never_began); });
      world_.run_for(Duration::seconds(1));
      count += all().at("old").record.primary.id == primary ? 0 : 1;
    }
    return count;
  }
};

TEST_F(ReplicationShutOut, AFailoverToANodeWithAFullDiskEndsOnASpare) {
  cluster().agents.at("2").is_full = true;
  cluster().agents.at("1").is_on = false;
  start();
  world_.run_for(Duration::seconds(150));
  EXPECT_EQ(usable_on(), "3");
}

TEST_F(ReplicationShutOut, AnAppLeavesAPrimaryWithAFullDiskOnlyForABetterNode) {
  cluster().agents.at("1").is_full = cluster().agents.at("2").is_full = true;
  start();
  world_.run_for(Duration::seconds(60));
  EXPECT_EQ(usable_on(), "1");
  cluster().agents.at("2").is_full = false;
  world_.run_for(Duration::seconds(40));
  EXPECT_EQ(usable_on(), "2");
}

TEST_F(ReplicationShutOut, FailedLaunchesAreTriedOnTheOtherNodeOnce) {
  start();
  EXPECT_EQ(switchovers_while_it_fails(600, true), 1);
}

TEST_F(ReplicationShutOut, TheRunsOfAnotherAppAreNoReasonToTryAgain) {
  start({"shop/db", "shop/web"});
  cluster().runs_briefly = "shop/web";
  EXPECT_EQ(switchovers_while_it_fails(1800, true), 1);
}

TEST_F(ReplicationShutOut, AppsThatFitOnlyOneAtATimeStay) {
  cluster().agents.at("2").free_disk_milli = 1000;
  start({"shop/db", "shop/web"}, 1000);
  world_.run_for(Duration::seconds(60));
  EXPECT_EQ(usable_on(), "1");
  cluster().agents.at("2").free_disk_milli = 2000;
  world_.run_for(Duration::seconds(40));
  EXPECT_EQ(usable_on(), "2");
}

TEST_F(ReplicationShutOut, APromotionStopsNoAppThatDoesNotFitOnTheStandby) {
  const auto promote = [this] {
    int status = change("old", "promote", "2");
    for (int i = 0; i < 5 && status == 409; ++i) {
      status = change("old", "promote", "2");
    }
    world_.run_for(Duration::seconds(10));
    return status;
  };
  cluster().agents.at("1").free_disk_milli = 1000;
  start({"shop/db"}, 1000);
  step_time_ = Duration::seconds(1);
  EXPECT_EQ(promote(), 422);
  EXPECT_EQ(usable_on(), "1");
  cluster().agents.at("2").free_disk_milli = 1000;
  EXPECT_EQ(promote(), 200);
  EXPECT_EQ(usable_on(), "2");
}

TEST_F(ReplicationShutOut, ACrashingAppStays) {
  start();
  EXPECT_EQ(switchovers_while_it_fails(200, false), 0);
  EXPECT_GT(cluster().failed_launches, 3);
}

TEST_F(ReplicationController, ACopyFollowsTheAddressOfItsNode) {
  in_store(resource("1", "2", 1));
  cluster().agents.at("1").address = "10.1.0.1";
  lead(1);
  EXPECT_EQ(cluster().agents.at("2").copies.at("old").primary.host, "10.1.0.1");
}

TEST_F(ReplicationController, ADeletionThatAwaitsALostNodeFreesTheNameOnTheOthers) {
  Resource deleted = resource("1", "2", 1);
  deleted.stage = Stage::deleting;
  in_store(deleted);
  cluster().agents.erase("4");
  cluster().agents.at("2").is_on = false;
  lead(1);
  EXPECT_EQ(all().size(), 2U);
}

TEST_F(ReplicationController, ANodeThatReturnsAfterADayDeletesItsFormerCopy) {
  Resource record = resource("1", "2", 1);
  record.former = {"3", "4"};
  in_store(record);
  on_nodes(record);
  cluster().agents.at("3").is_on = false;
  cluster().agents.erase("4");
  lead(1);
  process_->pause();
  world_.run_for(two_days);
  process_->resume();
  world_.run_for(Duration::seconds(30));
  EXPECT_EQ(all().at("old").record.former, std::set<std::string>{"3"});
  cluster().agents.at("3").is_on = true;
  world_.run_for(Duration::seconds(30));
  EXPECT_TRUE(cluster().agents.at("3").copies.empty());
}

TEST_F(ReplicationController, TwoVolumesDoNotGrowIntoTheSameFreeSpace) {
  Resource other = resource("1", "2", 1);
  other.id = "other";
  other.number += 1;
  other.volumes = {{"other", replication::Content::ready}};
  in_store(resource("1", "2", 1));
  in_store(other);
  const std::map<std::string, std::string> labels = {{core::replica_size_label, "8000"}};
  lead_with(1, {app_with("db", labels), app_with("other", labels)});
  EXPECT_EQ(all().at("old").record.size_mib + all().at("other").record.size_mib, 9000);
}

class ReplicationQuota : public ReplicationController {
 protected:
  static constexpr std::size_t disk = 2;

  void set_quota(std::int64_t mib, std::int64_t mib_of_frameworks = 0) {
    core::SetQuotas event;
    event.limits["shop"]["disk"] = mib * 1000;
    event.of_frameworks["shop"][disk] = mib_of_frameworks * 1000;
    run([&] { cluster().submit(event); });
  }

  const core::Core& scheduler() { return cluster().controller->core(); }
  std::int64_t wanted_mib() {
    return scheduler().quotas().folders().at("shop").wanted[disk] / 1000;
  }

  std::string refusal_of_app_with(std::int64_t mib) {
    const auto excess = scheduler().quotas().excess("shop/later", {0, 0, mib * 1000});
    return excess ? core::excess_in_words(scheduler(), *excess) : "";
  }
};

TEST_F(ReplicationQuota, CountsBothCopiesOnceUntilTheyAreDeleted) {
  Resource record = resource("1", "2", 1);
  record.volumes["logs"] = replication::Content::ready;
  in_store(record);
  lead_with(1, {});  // the volumes outlive their app
  set_quota(200);
  EXPECT_EQ(wanted_mib(), 128);
  EXPECT_EQ(refusal_of_app_with(72), "");
  EXPECT_EQ(
      refusal_of_app_with(73),
      "/shop would need 201 of its 200 MB of disk; 128 are taken by replicated volumes (128)");
  EXPECT_EQ(change("old", "replicate", false), 200);
  EXPECT_EQ(wanted_mib(), 0);
}

TEST_F(ReplicationQuota, LetsAVolumeGrowIntoAllThatIsLeft) {
  in_store(resource("1", "2", 1));
  cluster().agents.at("1").mounts = false;  // so it cannot grow yet
  lead_with(1, {app_with("db", {{core::replica_size_label, "8000"}})});
  set_quota(1000, 200);
  cluster().agents.at("1").mounts = true;
  world_.run_for(Duration::seconds(30));
  EXPECT_EQ(all().at("old").record.size_mib, 400);
  EXPECT_EQ(wanted_mib(), 800);
  EXPECT_NE(refusal_of_app_with(1), "");
}

class ReplicationDrain : public ReplicationController {
 protected:
  // The node controller repeats its request until the primary copy has left.
  std::string primary_after_drain(const std::string& node) {
    cluster().agents.at(node).is_cordoned = true;
    step_time_ = Duration::seconds(2);
    std::optional<core::Event> narrowed;
    for (int i = 0; i < 150 && all().at("old").record.primary.id == node; ++i) {
      run([&] { cluster().controller->hear(core::Leave{{}, 0, node}, &narrowed); });
    }
    return all().at("old").record.primary.id;
  }
};

TEST_F(ReplicationDrain, OfTheOnlyCurrentCopyEndsAfterTheRebuild) {
  in_store(resource("1", "2", 1));
  cluster().agents.at("2").is_on = false;
  lead(1);
  EXPECT_EQ(primary_after_drain("1"), "3");
}

TEST_F(ReplicationDrain, OfBothNodesEndsOnASpare) {
  in_store(resource("1", "2", 1));
  cluster().agents.at("2").is_cordoned = true;
  lead(1);
  world_.run_for(Duration::seconds(200));
  EXPECT_EQ(all().at("old").record.standby.id, "2");
  EXPECT_EQ(primary_after_drain("1"), "3");
}

TEST_F(ReplicationController, AVolumeIsDegradedWhileItsStandbyIsDrainedOrFull) {
  in_store(resource("1", "2", 1));
  lead(1);
  const Resource before = all().at("old").record;
  for (const auto& [flag, words] : {std::pair(&FakeAgent::is_emptied, "2 is drained"),
                                    {&FakeAgent::is_full, "2 is out of disk space"}}) {
    cluster().agents.at("2").*flag = true;
    world_.run_for(Duration::seconds(21));
    EXPECT_EQ(row_of(*cluster().controller, all().at("old"))["state"].as_string(), "Degraded");
    EXPECT_TRUE(row_of(*cluster().controller, all().at("old"))["redundant"].as_bool());
    EXPECT_NE(problems().find(words), std::string::npos) << problems();
    world_.run_for(Duration::seconds(200));
    cluster().agents.at("2").*flag = false;
    world_.run_for(Duration::seconds(21));
    EXPECT_EQ(problems(), "");
  }
  EXPECT_EQ(all().at("old").record, before);  // a rebuild would delete a current copy
}

TEST_F(ReplicationController, AFailoverToADrainedNodeEndsOnASpare) {
  in_store(resource("1", "2", 1));
  cluster().agents.at("1").is_on = false;
  cluster().agents.at("2").is_cordoned = true;
  core::Record record = app_with("db", {{rebuild_label, "90s"}});
  record.app.instances = 1;
  lead_with(1, {record});
  world_.run_for(Duration::seconds(100));
  EXPECT_EQ(usable_on(), "3");
}

class ReplicationCordon : public ReplicationController {
 protected:
  using Agents = std::set<std::string>;

  // With no spare. The app waits, or has a task on the node 1.
  void start(bool has_task = false) {
    cluster().agents.erase("3");
    cluster().agents.erase("4");
    in_store(resource("1", "2", 1));
    core::Record record = app_with("db");
    record.app.instances = 1;
    if (has_task) {
      core::Instance& instance = record.instances.emplace_back();
      instance.index = 1;
      instance.task_id = task;
      instance.agent_id = "1";
      instance.phase = core::Phase::running;
    }
    lead_with(1, {record});
  }

  void force_drain() {
    cluster().agents.at("1").is_cordoned = cluster().agents.at("1").is_emptied = true;
    core::Update killed{world_.now(), task, "1", core::TaskState::killed, "", "", ""};
    killed.drained = true;
    std::optional<core::Event> narrowed;
    run([&] {
      cluster().controller->hear(killed, &narrowed);
      cluster().submit(killed);
    });
  }

  Agents exceptions() {
    world_.run_for(Duration::seconds(30));
    return core::cordon_exceptions(cluster().controller->core());
  }

  static constexpr char task[] = "shop_db.1.earlier-1";
};

TEST_F(ReplicationCordon, DoesNotKeepAnAppFromItsOnlyCurrentCopy) {
  cluster().agents.at("2").is_cordoned = true;
  start();
  EXPECT_EQ(exceptions(), Agents());
  EXPECT_EQ(problems(), "");
  cluster().agents.at("1").is_on = false;
  EXPECT_EQ(exceptions(), Agents{"2"});
  cluster().agents.at("1").is_on = true;  // an app that still waits goes where it is welcome
  EXPECT_EQ(exceptions(), Agents());
  EXPECT_EQ(usable_on(), "1");
}

TEST_F(ReplicationCordon, OfBothNodesLetsAnAppRestartInPlace) {
  cluster().agents.at("1").is_cordoned = cluster().agents.at("2").is_cordoned = true;
  start();
  EXPECT_EQ(exceptions(), Agents{"1"});
}

TEST_F(ReplicationCordon, AForcedDrainOfTheOnlyCopyKeepsItsAppStopped) {
  cluster().agents.at("2").is_on = false;
  start(true);
  force_drain();
  EXPECT_EQ(exceptions(), Agents());
  cluster().agents.at("1").is_emptied = false;
  EXPECT_EQ(exceptions(), Agents{"1"});
}

TEST_F(ReplicationCordon, AForcedDrainSwitchesOverToACordonedStandby) {
  cluster().agents.at("2").is_cordoned = true;
  start(true);
  force_drain();
  EXPECT_EQ(exceptions(), Agents{"2"});
}

// The seconds for which the node with the local volume is lost, and the standby by then.
class ReplicationImport : public ReplicationController,
                          public testing::WithParamInterface<std::pair<int, std::string>> {};

TEST_P(ReplicationImport, ContinuesWhenItsNodeReturnsAfterAFailover) {
  Resource record = resource("1", "2", 1);
  record.volumes["local"] = replication::Content::to_import;
  in_store(record);
  cluster().agents.at("1").is_on = false;
  core::Record app = app_with("db", {{rebuild_label, "90s"}});
  app.app.instances = 1;
  app.app.claims.push_back({volumes::Kind::named, "local", true});
  run([&] {
    cluster().lead(1, {app});
    cluster().add_local_volume("local");
  });
  world_.run_for(Duration::seconds(GetParam().first));
  ASSERT_EQ(usable_on(), "2");
  ASSERT_EQ(all().at("old").record.standby.id, GetParam().second);
  EXPECT_EQ(usable_on("local"), "");
  cluster().agents.at("1").is_on = true;
  world_.run_for(Duration::seconds(200));
  EXPECT_EQ(usable_on(), "1");
  EXPECT_EQ(usable_on("local"), "1");
  EXPECT_EQ(problems(), "");
}

INSTANTIATE_TEST_SUITE_P(Outages, ReplicationImport,
                         testing::Values(std::pair(0, "1"), std::pair(200, "3")));

TEST_F(ReplicationController, TheLaterOfTwoPromotionsCounts) {
  cluster().agents.at("1").free_cpus_milli = cluster().agents.at("2").free_cpus_milli = 1000;
  in_store(resource("1", "2", 1));
  lead(1);
  const auto lock = [this](const std::set<volumes::Key>& keys) {
    run([&] { cluster().submit(core::ChangeVolumes{{}, {volumes::Locked{"backup", keys}}}); });
  };
  lock({{"1", "db"}});
  EXPECT_EQ(change("old", "promote", "2"), 200);
  EXPECT_EQ(change("old", "promote", "1"), 200);
  lock({});
  EXPECT_EQ(usable_on(), "1");
}

TEST_F(ReplicationController, AnUpgradeOfBothAgentsMovesNothing) {
  in_store(resource("1", "2", 1));
  lead(1);
  const Resource before = all().at("old").record;
  cluster().agents.at("1").is_starting = cluster().agents.at("2").is_starting = true;
  world_.run_for(Duration::seconds(30));
  cluster().agents.at("2").is_starting = false;
  world_.run_for(Duration::seconds(20));
  cluster().agents.at("1").is_starting = false;
  world_.run_for(Duration::seconds(30));
  EXPECT_EQ(all().at("old").record, before);
}

TEST_F(ReplicationController, TheOnlyCurrentCopyIsKeptIfItsNodeHasANewId) {
  const Resource record = forced_onto(resource("1", "2", 1), "1");
  in_store(record);
  cluster().agents.erase("1");
  cluster().agents["new id"] = {"10.0.0.1", {{record.id, record}}};
  lead(1);
  world_.run_for(Duration::seconds(300));
  EXPECT_EQ(cluster().agents.at("new id").copies.at("old"), record);
  EXPECT_EQ(usable_on(), "");
  EXPECT_NE(problems(), "");
}

}  // namespace
}  // namespace synod::services::replicas
