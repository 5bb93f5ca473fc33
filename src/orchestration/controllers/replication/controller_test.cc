// The controller on a simulated network, against agents that follow every record at once.
#include "orchestration/controllers/replication/controller.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/bindings.h"
#include "platform/http/server.h"
#include "sim/machine.h"
#include "sim/world.h"

namespace synod::services::replicas {
namespace {

using replication::Resource;
using replication::Stage;

constexpr std::int64_t restored_epoch = 1 + replication::zxid_epochs_skipped;
constexpr Duration two_days = Duration::seconds(172'800);

struct FakeAgent {
  std::string address;
  std::map<std::string, Resource> copies = {};
  bool is_on = true;
  bool mounts = true;
  bool has_other_volume = false;  // of the same name
  bool is_listed = true;
  bool is_old = false;
  std::int64_t free_cpus_milli = 0;
};

class FakeCluster : public operations::Store {
 public:
  explicit FakeCluster(sim::SimProcess& process)
      : lane_(process.main_lane()),
        master_(lane_, process.network(), {},
                [this](const http::Request& request, http::Responder to) {
                  to.respond(answer(json::parse(request.body).value_or({})));
                }),
        links_(lane_, process.network(), {}, [] {
          return ports::HostPort{"10.0.0.9", 5050};
        }) {
    EXPECT_TRUE(master_.listen({"10.0.0.9", 5050}).ok());
  }

  void lead(std::int64_t zxid_epoch, const std::vector<core::Record>& apps) {
    links_.poll({});
    core_.emplace();
    submit(core::Lead{lane_.now(), "token", apps});
    controller.emplace(
        lane_, *core_, links_,
        Controller::Callbacks{[this](auto, const auto& done) { done(snapshot()); },
                              [this](const core::Event& event) { submit(event); },
                              [] { return true; }, [zxid_epoch] { return zxid_epoch; },
                              [this](const auto& done) { done(names()); },
                              [this](const std::string& id) {
                                return agents.contains(id) && agents.at(id).is_listed;
                              }});
    std::vector<Bytes> records;
    records.reserve(stored.size());
    for (const auto& [name, text] : stored) {
      records.push_back(text);
    }
    controller->lead(*this, records);
  }

  void put(operations::Write write, std::function<void(Status)> done) override {
    stored.erase(write.name);
    if (write.data) {
      stored[write.name] = *write.data;
    }
    lane_.post([done] { done({}); });
  }

  void add_other_volume(const std::string& agent) {
    agents.at(agent).has_other_volume = true;
    const volumes::Volume volume{.name = "db", .name_space = "/pay", .node = {agent, agent}};
    submit(core::ChangeVolumes{lane_.now(), {volumes::Placed{volume}}});
  }

  void add_local_volume(const std::string& name) {
    const volumes::Volume volume{.name = name, .name_space = "/shop", .node = {"1", "1"}};
    submit(core::ChangeVolumes{lane_.now(), {volumes::Placed{volume}}});
  }

  std::map<std::string, FakeAgent> agents;
  std::optional<Controller> controller;
  std::map<std::string, Bytes> stored;

 private:
  void submit(const core::Event& event) {
    core::Effects ignored;
    core_->step(event, ignored);
    // The master has not noticed anything, and answers the core's question about that task.
    if (const auto* lost = std::get_if<core::Update>(&event); lost != nullptr && lost->agent_gone) {
      lane_.post([this, task = lost->task_id, agent = lost->agent_id] {
        submit(core::Update{lane_.now(), task, agent, core::TaskState::running, "", "", ""});
      });
    }
  }

  RestoreSearch::Names names() const {
    RestoreSearch::Names all;
    for (const auto& [id, agent] : agents) {
      all[id] = id;
    }
    return all;
  }

  forecast::SnapshotPtr snapshot() const {
    forecast::Snapshot made{lane_.now(), {}};
    for (const auto& [id, agent] : agents) {
      if (agent.is_on) {
        placement::Node& node = made.nodes.emplace_back();
        node.id = node.name = id;
        node.attributes = std::make_shared<placement::Attributes>();
        node.unreserved.scalars.add("cpus", agent.free_cpus_milli);
        node.unreserved.scalars.add("mem", 4'000'000);
      }
    }
    return std::make_shared<forecast::Snapshot>(made);
  }

  replication::Copy copy_of(const Resource& record, const std::string& self) const {
    const bool is_primary = record.primary.id == self;
    const auto peer = agents.find((is_primary ? record.standby : record.primary).id);
    const bool is_stale = record.sync == replication::Sync::stale;
    const bool is_alone = is_stale || record.survivor != replication::Survivor::none ||
                          peer == agents.end() || !peer->second.is_on;
    return {{is_alone ? replication::Link::standalone : replication::Link::connected,
             is_stale && !is_primary ? replication::Disk::outdated : replication::Disk::up_to_date,
             replication::Disk::up_to_date, is_primary && record.stage != Stage::releasing},
            {.epoch = record.epoch,
             .copy = (is_primary ? record.primary : record.standby).copy,
             .is_open = is_primary,
             .links = record.names()},
            {.is_mounted = is_primary, .volumes = record.names()}};
  }

  http::Response answer(const json::Value& request) {
    const std::string self(request["self"].as_string());
    if (!agents.contains(self) || !agents.at(self).is_on) {
      return http::text_response(503, "");
    }
    FakeAgent& agent = agents.at(self);
    if (agent.is_old) {
      return http::text_response(404, "");
    }
    std::set<std::string> followed;
    for (const json::Value& one : request["records"].items()) {
      const Resource record = *replication::resource_from(one);
      Resource& own = agent.copies[record.id];
      own = record.epoch > own.epoch ? record : own;
      if (own != record) {
        continue;
      }
      followed.insert(record.id);
      if (record.stage == Stage::deleting || record.former.contains(self)) {
        agent.copies.erase(record.id);
      }
    }
    json::Value copies = json::Value::object();
    for (const auto& [id, record] : agent.copies) {
      replication::Copy seen = copy_of(record, self);
      if (agent.has_other_volume) {
        seen.setup.links = seen.files.volumes = {};
        seen.setup.is_aliased = true;
      }
      json::Value copy = to_json(seen);
      copy.set("mounted", agent.mounts && copy["mounted"].as_bool());
      copies.set(id, followed.contains(id) ? copy : copy.set("record", to_json(record)));
    }
    return http::json_response(200, json::to_string(json::Value::object({{"copies", copies},
                                                                         {"address", agent.address},
                                                                         {"inability", ""},
                                                                         {"free_mib", 9000}})));
  }

  ports::Lane& lane_;
  http::Server master_;
  NodeLinks links_;
  std::optional<core::Core> core_;
};

class ReplicationController : public testing::Test {
 protected:
  ReplicationController() {
    sim::MachineOptions options;
    options.name = "leader";
    options.address = "10.0.0.9";
    process_ = &world_.add_machine(options).start(
        "services", [](sim::SimProcess& one) { return std::make_shared<FakeCluster>(one); });
    world_.run_for(Duration::seconds(1));
    for (const std::string id : {"1", "2", "3", "4"}) {
      cluster().agents[id] = {"10.0.0." + id};
    }
  }
  ~ReplicationController() override { cluster().controller.reset(); }

  FakeCluster& cluster() { return *process_->program<FakeCluster>(); }
  const std::map<std::string, Tracked>& all() { return cluster().controller->all(); }

  static Resource resource(const std::string& primary, const std::string& standby,
                           std::int64_t zxid_epoch) {
    Resource record{.id = "old",
                    .number = replication::first_number,
                    .name_space = "/shop",
                    .stage = Stage::serving,
                    .sync = replication::Sync::current,
                    .primary = {primary, primary, "10.0.0." + primary},
                    .standby = {standby, standby, "10.0.0." + standby},
                    .volumes = {{"db", replication::Content::ready}},
                    .size_mib = 64};
    return with_next_epoch(record, zxid_epoch);
  }

  void on_nodes(const Resource& record) {
    for (const std::string& node : record.nodes()) {
      cluster().agents.at(node).copies[record.id] = record;
    }
  }

  void in_store(const Resource& record) {
    run([&] {
      cluster().put({"@replicated:" + record.id, json::to_string(to_json(record))},
                    [](const Status&) {});
    });
  }

  void run(const std::function<void()>& what) {
    process_->main_lane().deliver(world_.now(), what);
    world_.run_for(step_time_);
  }

  // With an app that asks for two copies of this volume.
  void lead(std::int64_t zxid_epoch, const std::string& volume = "db") {
    core::Record record;
    record.app.name = "shop/" + volume;
    record.app.labels[core::replicas_label] = "2";
    record.app.claims = {{volumes::Kind::named, volume, true}};
    run([&] { cluster().lead(zxid_epoch, {record}); });
  }

  void create_as_requested(const std::string& app) {
    for (int attempt = 0; attempt < 10; ++attempt) {
      process_->main_lane().deliver(world_.now(), [&] {
        Controller& controller = *cluster().controller;
        const auto record = controller.plan(controller.core().apps().at(app).app, true);
        if (record.ok() && record->id.empty()) {
          controller.store(*record);
        }
      });
      world_.run_for(Duration::seconds(1));
    }
  }

  // The backup was made in the zxid epoch 1.
  void restore(const std::map<std::string, Bytes>& backup, const std::set<std::string>& nodes) {
    for (auto& [id, agent] : cluster().agents) {
      agent.is_on = nodes.contains(id);
    }
    cluster().stored = backup;
    lead(restored_epoch);
  }

  // With an app that has never run, and has a local volume.
  void lead_with_new_app(std::int64_t zxid_epoch, const std::string& consent = "") {
    core::Record record;
    record.app.name = "shop/new";
    record.app.claims = {{volumes::Kind::named, "new", true}};
    if (!consent.empty()) {
      record.app.labels[core::replicas_label] = consent;
    }
    run([&] { cluster().lead(zxid_epoch, {record}); });
  }

  bool new_app_waits(Duration after = Duration::seconds(30)) {
    world_.run_for(after);
    const core::Core& core = cluster().controller->core();
    core::Instance instance;
    instance.index = 1;
    return core::required_agent(core, core.apps().at("shop/new"), instance).agent_id == "-";
  }

  // With two apps that have their data on the node 1: in a named volume, and in a persistent one.
  void lead_with_known_volumes(std::int64_t zxid_epoch) {
    std::vector<core::Record> records(2);
    records[0].app.name = "shop/named";
    records[0].app.claims = {{volumes::Kind::named, "named", true}};
    records[1].app.name = "shop/persistent";
    records[1].app.volumes.emplace_back();
    run([&] {
      cluster().lead(zxid_epoch, records);
      cluster().add_local_volume("named");
    });
  }

  int known_volumes_waiting(Duration after = Duration::seconds(30)) {
    world_.run_for(after);
    const core::Core& core = cluster().controller->core();
    core::Instance instance;
    instance.index = 1;
    instance.home = "1";
    int count = 0;
    for (const auto& [name, entry] : core.apps()) {
      count += core::required_agent(core, entry, instance).agent_id == "-" ? 1 : 0;
    }
    return count;
  }

  void promote_with_consent(const std::string& node) {
    run([&] { cluster().controller->store(forced_onto(all().at("old").record, node)); });
  }

  // Each of two restores continues with the node that the other one has discarded.
  std::map<std::string, Bytes> diverge() {
    in_store(resource("1", "2", 1));
    on_nodes(resource("1", "2", 1));
    auto backup = cluster().stored;
    restore(backup, {"1"});
    promote_with_consent("1");
    promote_with_consent("1");
    restore(backup, {"2"});
    promote_with_consent("2");
    return backup;
  }

  Duration step_time_ = Duration::seconds(30);
  sim::World world_{{}};
  sim::SimProcess* process_ = nullptr;
};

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
  run([this] { EXPECT_FALSE(cluster().controller->expect_no_more_nodes().ok()); });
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

TEST_F(ReplicationController, ARestoreThatAwaitsItsNodesCreatesNoVolumeUntilAllHaveReturned) {
  cluster().stored = {{"@replicated:search", R"({"searched_epoch":0,"awaits_nodes":true})"}};
  for (const std::int64_t zxid_epoch : {restored_epoch, restored_epoch + 1}) {
    lead_with_new_app(zxid_epoch);
    EXPECT_TRUE(new_app_waits());
  }
  run([this] { EXPECT_FALSE(cluster().controller->expect_no_more_nodes().ok()); });
  EXPECT_FALSE(new_app_waits());
  lead_with_new_app(restored_epoch + 2);
  EXPECT_FALSE(new_app_waits());
}

TEST_F(ReplicationController, ARestoreThatAwaitsItsNodesUsesNoCopyUntilAllHaveReturned) {
  cluster().stored = {{"@replicated:search", R"({"searched_epoch":0,"awaits_nodes":true})"}};
  for (const std::int64_t zxid_epoch : {restored_epoch, restored_epoch + 1}) {
    lead_with_known_volumes(zxid_epoch);
    EXPECT_EQ(known_volumes_waiting(), 2);
  }
  run([this] { EXPECT_FALSE(cluster().controller->expect_no_more_nodes().ok()); });
  EXPECT_EQ(known_volumes_waiting(), 0);
  lead_with_known_volumes(restored_epoch + 2);
  EXPECT_EQ(known_volumes_waiting(), 0);
}

TEST_F(ReplicationController, ARestoreThatAwaitsItsNodesOutlastsOneThatHasJoinedAndIsSilent) {
  cluster().stored = {{"@replicated:search", R"({"searched_epoch":0,"awaits_nodes":true})"}};
  cluster().agents.at("3").is_on = false;
  lead_with_new_app(restored_epoch);
  run([this] { EXPECT_FALSE(cluster().controller->expect_no_more_nodes().ok()); });
  EXPECT_TRUE(new_app_waits());
  cluster().agents.erase("3");
  EXPECT_FALSE(new_app_waits());
}

TEST_F(ReplicationController, ARecoveryUsesNoCopyWhileANodeMayStillAnswer) {
  cluster().agents.at("3").is_on = false;
  step_time_ = Duration::seconds(5);
  lead_with_known_volumes(1);
  EXPECT_EQ(known_volumes_waiting(step_time_), 0);
  lead_with_known_volumes(restored_epoch);
  EXPECT_EQ(known_volumes_waiting(step_time_), 2);
  EXPECT_EQ(known_volumes_waiting(), 0);
}

TEST_F(ReplicationController, OnlyARestoreWithReplicatedVolumesUsesNoCopyBeforeItsSurvivors) {
  cluster().stored = {
      {"@replicated:search", R"({"searched_epoch":0,"survivors":{"5":"10.0.0.5"}})"}};
  lead_with_known_volumes(restored_epoch);
  EXPECT_EQ(known_volumes_waiting(), 0);
  in_store(resource("1", "2", 1));
  on_nodes(resource("1", "2", 1));
  lead_with_known_volumes(restored_epoch + 1);
  EXPECT_EQ(known_volumes_waiting(), 2);
  cluster().agents["5"] = {"10.0.0.5"};
  core::Offers offers;
  offers.offers.emplace_back().agent_id = "5";
  std::optional<core::Event> narrowed;
  run([&] { cluster().controller->hear(offers, &narrowed); });
  EXPECT_EQ(known_volumes_waiting(), 0);
}

TEST_F(ReplicationController, ARestoreOntoNewMachinesWaitsForNobody) {
  lead_with_new_app(restored_epoch);
  EXPECT_FALSE(new_app_waits());
  lead_with_known_volumes(restored_epoch + 1);
  EXPECT_EQ(known_volumes_waiting(), 0);
}

TEST_F(ReplicationController, ARestoreCreatesNoVolumeBeforeItsSurvivorsAreListed) {
  cluster().stored = {{"@replicated:search",
                       R"({"searched_epoch":0,"survivors":{"5":"10.0.0.5","6":"10.0.0.6"}})"}};
  lead_with_new_app(restored_epoch);
  core::App pinned;
  pinned.name = "shop/pinned";
  pinned.claims = {{volumes::Kind::named, "pinned", true}};
  pinned.labels[core::pin_label] = "name=1";
  EXPECT_NE(cluster().controller->why_not(pinned), "");
  cluster().agents["5"] = {.address = "10.0.0.5", .is_old = true};
  cluster().agents["new id"] = {.address = "10.0.0.6", .is_listed = false};
  lead_with_new_app(restored_epoch + 1);
  core::Offers offers;
  offers.offers.emplace_back().agent_id = "5";
  std::optional<core::Event> narrowed;
  run([&] { cluster().controller->hear(offers, &narrowed); });
  EXPECT_TRUE(new_app_waits());
  cluster().agents.at("new id").is_listed = true;
  EXPECT_FALSE(new_app_waits());
  EXPECT_EQ(cluster().controller->why_not(pinned), "");
  lead_with_new_app(restored_epoch + 2);
  EXPECT_FALSE(new_app_waits());
}

TEST_F(ReplicationController, ARecoveryWaitsOnlyBrieflyForADeadNode) {
  cluster().agents.at("3").is_on = false;
  step_time_ = Duration::seconds(5);
  lead_with_new_app(restored_epoch);
  EXPECT_TRUE(new_app_waits(step_time_));
  EXPECT_FALSE(new_app_waits());
}

TEST_F(ReplicationController, ARecoveryWithReplicatedVolumesAwaitsDeadNodesToo) {
  in_store(resource("1", "2", 1));
  on_nodes(resource("1", "2", 1));
  cluster().agents.at("4").is_on = false;
  lead_with_new_app(restored_epoch);
  run([this] { EXPECT_FALSE(cluster().controller->expect_no_more_nodes().ok()); });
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
  run([this] { EXPECT_FALSE(cluster().controller->expect_no_more_nodes().ok()); });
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
  lead(1);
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

}  // namespace
}  // namespace synod::services::replicas
