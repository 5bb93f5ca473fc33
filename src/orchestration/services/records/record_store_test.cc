// The records over a coordinator: how they are kept, to whom they are closed, where older ones go.
#include "orchestration/services/records/record_store.h"

#include <memory>

#include "coordination/election/election.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/registry.pb.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/records/record_move.h"
#include "test/simulated/coordination.h"

namespace synod::services {
namespace {

core::Record record_of(const std::string& name, const std::string& secret = "") {
  core::Record record;
  record.app.name = name;
  record.app.command = "true";
  record.app.env["SECRET"] = secret;
  return record;
}

class RecordsTest : public testing::Test {
 protected:
  explicit RecordsTest(const std::string& zoo_config = "") : service(zoo_config) {}

  RecordStoreOptions options(const std::string& digest = "") {
    return {"/mesos.services", "/candidate", election::private_acl_for(service.connect(digest))};
  }
  // What the records hold, in order, after the framework id.
  std::string load(const RecordStoreOptions& at) {
    RecordStore::Callbacks callbacks;
    callbacks.stored = [this](std::uint64_t serial) { stored.push_back(serial); };
    callbacks.refused = [this](const std::string& why) { refused.push_back(why); };
    callbacks.lost = [this](const std::string& why) { lost = why; };
    callbacks.dropped = [this](std::uint64_t serial, const std::string&) {
      dropped.push_back(serial);
    };
    callbacks.past = [](const std::string& app) { return "past of " + app; };
    std::optional<StoreContent> content;
    service.on_lane([&] {
      store = std::make_unique<RecordStore>(service.lane(), client, at, callbacks);
      store->load([&](StoreContent found) { content = std::move(found); });
    });
    EXPECT_TRUE(service.eventually([&] { return content.has_value(); }));
    std::set<std::string> names;
    records = content->records;
    jobs = content->jobs;
    groups = content->groups;
    intents = content->intents;
    for (const core::Record& record : records) {
      names.insert(record.app.name);
    }
    std::string text = content->framework_id;
    for (const std::string& name : names) {
      text += " " + name;
    }
    return text;
  }
  void put(std::uint64_t serial, const core::Record& record) {
    service.on_lane([&] { store->store({serial, record}); });
  }
  bool has_stored(std::uint64_t serial) {
    return service.eventually([&] { return !stored.empty() && stored.back() == serial; });
  }

  test::Coordination service;
  zkclient::Client& client = service.client("user:pw");
  zkclient::Client& stranger = service.client();
  std::unique_ptr<RecordStore> store;
  std::unique_ptr<RecordMove> move;
  std::vector<core::Record> records;
  std::map<std::string, Bytes> jobs;
  std::map<std::string, core::GroupVersions> groups;
  std::vector<core::Intent> intents;
  std::vector<std::uint64_t> stored;
  std::vector<std::uint64_t> dropped;
  std::vector<std::string> refused;
  std::string lost;
};

TEST_F(RecordsTest, apps_from_before_versions_had_times_are_as_old_as_their_records) {
  ASSERT_EQ(service.create(stranger, "/candidate", ""), "OK");
  ASSERT_EQ(service.create(stranger, "/mesos.services", "{}"), "OK");
  ASSERT_EQ(service.create(stranger, "/mesos.services/old", record_to_json(record_of("old"))),
            "OK");
  EXPECT_EQ(load(options()), " old");
  EXPECT_GT(records.front().app.changed_ms, 0);
  EXPECT_EQ(records.front().app.configured_ms, records.front().app.changed_ms);
}

TEST_F(RecordsTest, a_znode_with_a_name_like_that_of_a_part_is_ignored) {
  ASSERT_EQ(service.create(stranger, "/candidate", ""), "OK");
  ASSERT_EQ(service.create(stranger, "/mesos.services", "{}"), "OK");
  ASSERT_EQ(service.create(stranger, "/mesos.services/@intent.a.copy", "{}"), "OK");
  ASSERT_EQ(service.create(stranger, "/mesos.services/web", record_to_json(record_of("web"))),
            "OK");
  EXPECT_EQ(load(options()), " web");
}

TEST_F(RecordsTest, with_credentials_nobody_else_reads_them) {
  ASSERT_EQ(service.create(stranger, "/candidate", ""), "OK");
  ASSERT_EQ(service.create(stranger, "/mesos.services", "{}"), "OK");
  ASSERT_EQ(service.create(stranger, "/mesos.services/old", record_to_json(record_of("old"))),
            "OK");
  EXPECT_EQ(load(options("user:pw")), " old");
  put(1, record_of("new", "pw"));
  ASSERT_TRUE(has_stored(1));
  EXPECT_EQ(service.read(stranger, "/mesos.services/new"), "NOAUTH");
  EXPECT_TRUE(service.eventually(
      [&] { return service.read(stranger, "/mesos.services/old") == "NOAUTH"; }));
  EXPECT_EQ(service.read(stranger, "/mesos.services"), "NOAUTH");
}

TEST_F(RecordsTest, what_somebody_deleted_is_written_again) {
  ASSERT_EQ(service.create(stranger, "/candidate", ""), "OK");
  load(options());
  put(1, record_of("a"));
  put(2, record_of("b"));
  service.on_lane([&] { store->set_framework_id("F", [] {}); });
  ASSERT_TRUE(has_stored(2));
  for (const char* path : {"/mesos.services/a", "/mesos.services/b", "/mesos.services"}) {
    const auto gone = [&] {
      return service.ask<void>([&](auto done) { stranger.remove(path, -1, std::move(done)); })
          .has_value();
    };
    ASSERT_TRUE(gone()) << path;
  }
  put(3, record_of("b"));
  ASSERT_TRUE(has_stored(3));
  EXPECT_EQ(load(options()), "F a b");
}

TEST_F(RecordsTest, one_that_can_never_be_stored_keeps_no_other_waiting) {
  ASSERT_EQ(service.create(stranger, "/candidate", ""), "OK");
  load(options());
  service.on_lane([&] {
    store->gather([&] {
      store->store({1, record_of("a")});
      store->store({2, record_of("no\x01name")});
      store->store({3, record_of("b")});
    });
  });
  ASSERT_TRUE(has_stored(3));
  EXPECT_EQ(stored, (std::vector<std::uint64_t>{1, 3}));
  EXPECT_EQ(dropped, std::vector<std::uint64_t>{2});
  EXPECT_EQ(load(options()), " a b");
}

// Whatever grows over months, and whatever somebody posts: nothing is too large to be kept.
TEST_F(RecordsTest, what_one_node_cannot_hold_lies_in_several) {
  ASSERT_EQ(service.create(stranger, "/candidate", ""), "OK");
  load(options());
  const auto put_job = [&](std::uint64_t serial, std::size_t size) {
    service.on_lane([&] {
      store->store_job(
          "j", [size] { return Bytes(size, 'x'); }, serial);
    });
    return has_stored(serial);
  };
  const auto nodes = [&] {
    const auto found = service.ask<zkclient::Children>(
        [&](auto done) { stranger.get_children("/mesos.services", nullptr, std::move(done)); });
    return found ? found->names.size() : 0;
  };
  ASSERT_TRUE(put_job(1, 2'500'000));
  EXPECT_EQ(nodes(), 4U);
  load(options());
  EXPECT_EQ(jobs["j"], Bytes(2'500'000, 'x'));
  ASSERT_TRUE(put_job(2, 1'500'000));
  put(3, record_of("a"));
  ASSERT_TRUE(has_stored(3));
  EXPECT_TRUE(service.eventually([&] { return nodes() == 4; })) << "and what it was is gone";
  // Of a leader that fell before the record named it.
  ASSERT_EQ(service.create(stranger, "/mesos.services/@part.77.0", "x"), "OK");
  load(options());
  EXPECT_EQ(jobs["j"].size(), 1'500'000U);
  EXPECT_TRUE(service.eventually([&] { return nodes() == 4; }));
  ASSERT_TRUE(put_job(4, 10));
  EXPECT_TRUE(service.eventually([&] { return nodes() == 2; }));
  EXPECT_EQ(refused, std::vector<std::string>());
}

TEST_F(RecordsTest, of_many_instances_only_those_that_changed_are_written) {
  ASSERT_EQ(service.create(stranger, "/candidate", ""), "OK");
  load(options());
  core::Store all{1, record_of("web"), true};
  for (std::uint32_t index = 1; index <= 10'000; ++index) {
    core::Instance instance;
    instance.index = index;
    instance.task_id = "web." + std::to_string(index) + ".t-1";
    all.record.instances.push_back(instance);
  }
  service.on_lane([&] { store->store(all); });
  ASSERT_TRUE(has_stored(1));
  core::Store some{2, record_of("web"), true, std::set<std::uint32_t>{0, 3}};
  some.record.instances = {all.record.instances[799]};  // all others of the two blocks are gone
  service.on_lane([&] { store->store(some); });
  ASSERT_TRUE(has_stored(2));
  for (int leader = 0; leader < 2; ++leader) {
    EXPECT_EQ(load(options()), " web");
    ASSERT_EQ(records.size(), 1U);
    EXPECT_EQ(records[0].instances.size(), 10'000U - 255 - 256 + 1);
  }
  service.on_lane([&] { store->erase(core::Erase{3, "web"}); });
  ASSERT_TRUE(has_stored(3));
  EXPECT_TRUE(service.eventually([&] {
    const auto left = service.ask<zkclient::Children>(
        [&](auto done) { stranger.get_children("/mesos.services", nullptr, std::move(done)); });
    return left && left->names.empty();
  }));
}

// The next leader finds it whole, or nothing of it.
TEST_F(RecordsTest, a_change_of_many_apps_is_kept_until_it_is_done) {
  ASSERT_EQ(service.create(stranger, "/candidate", ""), "OK");
  load(options());
  auto change = std::make_shared<core::Deploy>();
  change->id = "5f3a";
  change->at_ms = 17;
  change->by = "ann";
  change->removed = {"old"};
  change->restarted = {"again"};
  change->groups["team"] = std::vector<std::string>{"db"};
  change->groups["gone"] = std::nullopt;
  for (int i = 0; i < 45; ++i) {
    change->apps.push_back(record_of("app-" + std::to_string(i), "s").app);
    change->apps.back().instances = static_cast<std::uint32_t>(i);
  }
  const std::vector<std::vector<core::Action>> steps = {{{core::Action::Kind::stop, "old"}}};
  service.on_lane([&] { store->store(core::StoreIntent{1, {change, steps}}); });
  ASSERT_TRUE(has_stored(1));
  // Of a leader that fell before it had written all of one.
  ASSERT_EQ(service.create(stranger, "/mesos.services/@intent.77.0", R"({"format":1,"apps":[]})"),
            "OK");
  load(options());
  ASSERT_EQ(intents.size(), 1U);
  const core::Deploy& found = *intents[0].change;
  EXPECT_EQ(found.id, change->id);
  EXPECT_EQ(found.at_ms, change->at_ms);
  EXPECT_EQ(found.by, change->by);
  EXPECT_EQ(found.removed, change->removed);
  EXPECT_EQ(found.restarted, change->restarted);
  EXPECT_EQ(found.groups, change->groups);
  EXPECT_EQ(found.apps, change->apps);
  EXPECT_EQ(intents[0].steps, steps);
  const auto nodes = [&] {
    const auto left = service.ask<zkclient::Children>(
        [&](auto done) { stranger.get_children("/mesos.services", nullptr, std::move(done)); });
    return left ? left->names.size() : 1000;
  };
  EXPECT_TRUE(service.eventually([&] { return nodes() == 4; })) << "its own, and three with apps";
  service.on_lane([&] { store->erase(core::EraseIntent{2, "5f3a"}); });
  EXPECT_TRUE(service.eventually([&] { return nodes() == 0; }));
}

// Release 0.3.0 kept every group ever made, 25 times, until that was too large to be stored.
TEST_F(RecordsTest, groups_of_earlier_releases_get_records_of_their_own) {
  std::string then = R"("team":[],"shop/web":["shop/db"])";
  for (int build = 1000; build < 2950; ++build) {
    then += ",\"ci/build-" + std::to_string(build) + "\":[]";
  }
  std::string all;
  for (int at = 1; at <= 25; ++at) {
    all += (at == 1 ? "" : ",") + std::string("{\"at\":") + std::to_string(at) + ",\"groups\":{" +
           then + (at < 25 ? "" : R"(,"last":[])") + "}}";
  }
  all = R"({"format":1,"versions":[)" + all + "]}";
  ASSERT_GT(all.size(), 900'000U);
  ASSERT_EQ(service.create(stranger, "/candidate", ""), "OK");
  ASSERT_EQ(service.create(stranger, "/mesos.services", "{}"), "OK");
  ASSERT_EQ(service.create(stranger, "/mesos.services/@groups", all), "OK");
  ASSERT_EQ(
      service.create(stranger, "/mesos.services/team_app", record_to_json(record_of("team/app"))),
      "OK");
  for (int leader = 0; leader < 2; ++leader) {
    EXPECT_EQ(load(options()), " team/app");
    EXPECT_EQ(groups.size(), 1952U) << "but for the one that is there with its app";
    EXPECT_EQ(groups["shop/web"], (core::GroupVersions{{1, {{"shop/db"}}}}));
    EXPECT_EQ(groups["last"], (core::GroupVersions{{25, core::Catalog::Names()}}));
    EXPECT_TRUE(service.eventually(
        [&] { return service.read(stranger, "/mesos.services/@groups") == "NONODE"; }));
  }
  put(1, record_of("a"));
  EXPECT_TRUE(has_stored(1));
}

class FullTest : public RecordsTest {
 protected:
  FullTest() : RecordsTest("synod.stateLimit=300K\n") {}
};

TEST_F(FullTest, a_refused_write_is_told_and_waited_out) {
  ASSERT_EQ(service.create(stranger, "/candidate", ""), "OK");
  ASSERT_EQ(service.create(stranger, "/ballast", Bytes(200'000, 'x')), "OK");
  load(options());
  put(1, record_of("a", std::string(150'000, 's')));
  ASSERT_TRUE(service.eventually([&] { return !refused.empty(); }));
  EXPECT_NE(refused[0].find("SYSTEMERROR"), std::string::npos) << refused[0];
  service.world().run_for(Duration::seconds(60));
  EXPECT_TRUE(stored.empty());
  EXPECT_EQ(lost, "");
  ASSERT_TRUE(
      service.ask<void>([&](auto done) { stranger.remove("/ballast", -1, std::move(done)); }));
  ASSERT_TRUE(has_stored(1));
  EXPECT_EQ(refused.back(), "");
}

class NarrowTest : public RecordsTest {
 protected:
  NarrowTest() : RecordsTest("jute.maxbuffer=100000\n") {}
};

// It says so by closing the connection, as it does for a hundred other reasons.
TEST_F(NarrowTest, a_service_that_takes_less_than_usual_gets_less) {
  ASSERT_EQ(service.create(stranger, "/candidate", ""), "OK");
  load(options());
  put(1, record_of("a", std::string(450'000, 's')));
  put(2, record_of("b"));
  ASSERT_TRUE(has_stored(2));
  EXPECT_EQ(load(options()), " a b");
  EXPECT_EQ(records.front().app.env["SECRET"].size() + records.back().app.env["SECRET"].size(),
            450'000U);
}

// Records of release 0.2.0: at /synod.services, whatever the cluster's path.
class MoveTest : public RecordsTest {
 protected:
  void old_records(const std::string& framework, std::size_t size = 0) {
    ASSERT_EQ(service.create(stranger, "/candidate", ""), "OK");
    ASSERT_EQ(service.create(stranger, "/synod.services.election", ""), "OK");
    ASSERT_EQ(service.create(stranger, "/synod.services.epoch", ""), "OK");
    ASSERT_EQ(
        service.create(stranger, "/synod.services", "{\"framework_id\":\"" + framework + "\"}"),
        "OK");
    for (const char* name : {"api", "db", "web"}) {
      ASSERT_EQ(service.create(stranger, std::string("/synod.services/") + name,
                               record_to_json(record_of(name, std::string(size, 's')))),
                "OK");
    }
  }
  // A cluster whose master knows that framework.
  void cluster(const std::string& path, const std::string& framework,
               mesos::registry::Framework::State state) {
    ASSERT_EQ(service.create(stranger, path + ".synod", ""), "OK");
    ASSERT_EQ(service.create(stranger, path + ".synod/frameworks", ""), "OK");
    if (!framework.empty()) {
      mesos::registry::Framework known;
      known.set_id(framework);
      known.set_state(state);
      known.set_since_ms(0);
      known.mutable_info()->set_user("u");
      known.mutable_info()->set_name("n");
      ASSERT_EQ(service.create(stranger, path + ".synod/frameworks/" + framework,
                               mesos::encode_protobuf(known)),
                "OK");
    }
  }
  void begin(const std::string& path, bool* done) {
    service.on_lane([&] {
      move = std::make_unique<RecordMove>(
          service.lane(), client,
          RecordMoveOptions{path + ".synod", path + ".services", "/candidate", zkwire::open_acl()},
          [done] { *done = true; });
      move->start();
    });
  }
  void bring(const std::string& path) {
    bool done = false;
    begin(path, &done);
    EXPECT_TRUE(service.eventually([&] { return done; }));
  }
  std::string at(const std::string& path) {
    RecordStoreOptions here = options();
    here.path = path + ".services";
    return load(here);
  }

  static constexpr auto away = mesos::registry::Framework::DISCONNECTED;
  static constexpr auto connected = mesos::registry::Framework::CONNECTED;
};

TEST_F(MoveTest, records_go_to_the_cluster_whose_master_knows_their_framework) {
  old_records("F");
  cluster("/staging", "", away);
  cluster("/mesos", "F", away);
  bring("/staging");
  EXPECT_EQ(at("/staging"), "");
  bring("/mesos");
  EXPECT_EQ(at("/mesos"), "F api db web");
  EXPECT_EQ(service.read(stranger, "/synod.services"), "NONODE") << "moved, not copied";
  bring("/mesos");
  EXPECT_EQ(at("/mesos"), "F api db web");
}

TEST_F(MoveTest, the_only_cluster_takes_them_though_its_master_forgot_the_framework) {
  old_records("F");
  cluster("/mesos", "", away);
  bring("/mesos");
  EXPECT_EQ(at("/mesos"), "F api db web");
}

// Two of these records are more than one write takes.
TEST_F(MoveTest, a_move_that_was_cut_short_is_finished_by_the_next_leader) {
  old_records("F", 400'000);
  cluster("/mesos", "F", away);
  cluster("/staging", "F", away);
  bool done = false;
  begin("/mesos", &done);
  ASSERT_TRUE(service.eventually([&] {
    return service.read(stranger, "/synod.services") == R"({"moved_to":"/mesos.services"})";
  }));
  service.on_lane([&] { move.reset(); });
  EXPECT_FALSE(done);
  bring("/staging");
  EXPECT_EQ(at("/staging"), "") << "the other has begun";
  bring("/mesos");
  EXPECT_EQ(at("/mesos"), "F api db web");
  EXPECT_EQ(service.read(stranger, "/synod.services"), "NONODE");
}

TEST_F(MoveTest, a_scheduler_of_the_older_release_is_waited_for) {
  old_records("F");
  cluster("/mesos", "F", connected);
  ASSERT_EQ(service.create(stranger, "/synod.services.election/json.info_0000000001", ""), "OK");
  bool done = false;
  begin("/mesos", &done);
  service.world().run_for(Duration::seconds(30));
  EXPECT_FALSE(done);
  const auto ended = service.ask<void>([&](auto answer) {
    stranger.remove("/synod.services.election/json.info_0000000001", -1, std::move(answer));
  });
  ASSERT_TRUE(ended);
  ASSERT_TRUE(service.eventually([&] { return done; }));
  EXPECT_EQ(at("/mesos"), "F api db web");
}

}  // namespace
}  // namespace synod::services
