#include "orchestration/services/core/storage/bindings.h"

#include <gmock/gmock.h>

#include "orchestration/services/core/workloads_test.h"
#include "platform/base/prng.h"

namespace synod::services::core {
namespace {

class VolumeBindings : public Workloads {
 protected:
  static App writer(const std::string& name, const std::string& volume = "data") {
    App made = app(name);
    made.keeps = Keeps::volumes;
    made.claims = {{volumes::Kind::named, volume}};
    return made;
  }
  static App reader(const std::string& name, const std::string& volume = "data") {
    App made = app(name);
    made.claims = {{volumes::Kind::named, volume, false}};
    return made;
  }
  static App with_directory(std::uint32_t instances) {
    App made = app("stack/db");
    made.instances = instances;
    made.labels[project_label] = "stack";
    made.keeps = instances > 1 ? Keeps::folders : Keeps::volumes;
    made.claims = {{volumes::Kind::directory, "/mnt/db"}};
    return made;
  }
  App database(const std::string& name) {
    App made = app(name);
    images_with_volume_.insert(made.container = "database");
    return made;
  }
  static App spread(App made, std::uint32_t instances) {
    made.instances = instances;
    made.constraints = {{"name", Constraint::Operator::unique, ""}};
    return made;
  }
  static App on(const std::string& agent, App made) {
    made.constraints = {{"name", Constraint::Operator::is, agent}};
    return made;
  }
  void start(const App& one) {
    deploy({one});
    pass(3);
  }
  void erase(const std::string& name) {
    const std::int64_t at_ms = core_.next_version_ms();
    step(Deploy{now_, 1, "e" + std::to_string(at_ms), at_ms, true, {}, {name}});
    pass(1);
  }
  void change(const volumes::Change& one) { step(ChangeVolumes{now_, {one}}); }
};

TEST_F(VolumeBindings, an_app_waits_for_the_node_of_its_volume_until_that_is_removed) {
  start(on("a3", writer("shop/db")));
  erase("shop/db");
  lose("a3");
  fail_over();
  start(writer("shop/db"));
  start(writer("other/db"));
  EXPECT_EQ(where("shop/db"), "");
  EXPECT_NE(where("other/db"), "");
  change(volumes::NodesSeen{{{"a1", true}, {"a2", true}}});
  pass(1);
  EXPECT_NE(where("shop/db"), "");
}

TEST_F(VolumeBindings, a_client_cannot_start_a_service_on_a_superseded_copy) {
  change(volumes::Placed{{.name = "data", .node = {"a2", "a2"}}});
  change(volumes::Placed{{.name = "data", .node = {"a3", "a3"}}, "a2"});
  App service = writer("shop/db");
  service.labels["compose.volumes_on"] = "a2 a2";
  start(service);
  EXPECT_EQ(where("shop/db"), "1@a3");
}

TEST_F(VolumeBindings, constraints_win_with_a_warning_unless_the_data_is_the_apps_own) {
  for (const App& own : {writer("db"), database("sql"), with_directory(1)}) {
    start(on("a3", own));
    erase(own.name);
    start(on("a1", own));
    EXPECT_THAT(std::exchange(refusal_, ""), testing::HasSubstr("synod volume move"));
    EXPECT_EQ(where(own.name), "");
  }
  EXPECT_THAT(volume_warnings(core_, writer("other")), testing::IsEmpty());
  EXPECT_THAT(volume_warnings(core_, on("a1", writer("other"))),
              testing::ElementsAre(testing::HasSubstr("data on a3")));
  start(on("a1", writer("other")));
  EXPECT_EQ(where("other"), "1@a1");
}

TEST_F(VolumeBindings, replicas_share_a_volume_unless_they_have_one_each) {
  App db = writer("db");
  start(db);
  const std::string home = where("db").substr(2);
  db.instances = 2;
  start(db);
  EXPECT_EQ(where("db"), "1@" + home + " 2@" + home);
  start(spread(writer("each", "own"), 2));
  App more = writer("each", "own");
  more.instances = 3;
  start(more);
  EXPECT_EQ(core_.volumes().named("own").size(), 3U);
}

TEST_F(VolumeBindings, an_images_volume_ties_its_app_without_changing_it) {
  start(database("db"));
  const App first = core_.apps().at("db").app;
  const std::string home = where("db");
  start(database("db"));
  EXPECT_EQ(core_.apps().at("db").app, first);
  fail_over();
  deploy({}, {"db"});
  pass(10);
  EXPECT_EQ(where("db"), home);
  EXPECT_EQ(most_["db"], 1U);
  App scaled = database("db");
  scaled.autoscale = Autoscale{.max = 2, .cpu_percent = 50};
  start(scaled);
  EXPECT_THAT(refusal_, testing::HasSubstr("storage.image_volumes=disposable"));
  drain(home.substr(2));
  EXPECT_EQ(where("db"), "");
  App cache = database("db");
  cache.labels["storage.image_volumes"] = "disposable";
  images_with_volume_.clear();
  start(cache);
  EXPECT_NE(where("db"), "");
}

TEST_F(VolumeBindings, an_image_that_gains_a_volume_is_rolled_out_and_then_tied) {
  App three = app("db");
  three.container = "plain";
  three.instances = 3;
  start(three);
  three.container = database("db").container;
  start(three);
  pass(30);
  EXPECT_EQ(outcome("db"), "succeeded Ready");
  const std::string before = where("db");
  for (const std::uint32_t instances : {1U, 3U}) {
    three.instances = instances;
    start(on("a1", app("filler" + std::to_string(instances))));
    start(three);
    fail_over();
  }
  EXPECT_EQ(where("db"), before);
}

TEST_F(VolumeBindings, a_listing_ties_a_task_that_reports_no_volumes) {
  const App db = database("db");
  images_with_volume_.clear();
  start(db);
  const std::string home = where("db").substr(2);
  const std::string other = home == "a1" ? "a2" : "a1";
  for (const std::string& node : {other, home}) {  // the first is from before a rollback
    change(volumes::Listed{{node, node},
                           core_.volumes().revision(),
                           {{.kind = volumes::Kind::anonymous,
                             .name = "db.1.anonymous.data",
                             .state = volumes::State::current,
                             .users = {"db.1"}}}});
  }
  erase("db");
  start(db);
  EXPECT_EQ(where("db"), "1@" + home);
}

TEST_F(VolumeBindings, a_service_that_fails_over_with_replicated_volumes_is_not_tied) {
  App web = database("blog/web");
  App db = writer("blog/db");
  web.colocated = db.colocated = true;
  deploy({web, db});
  pass(3);
  EXPECT_EQ(core_.apps().at("blog/web").app.keeps, Keeps::volumes);
  change(volumes::Replicated{{{"/blog", "data"}, {{"a1", "a1"}, {"a2", "a2"}, true}}});
  EXPECT_EQ(core_.apps().at("blog/web").app.keeps, Keeps::nothing);
  EXPECT_EQ(core_.apps().at("blog/web").instances.at(1).home, "");
}

TEST_F(VolumeBindings, an_instance_follows_its_volume_to_a_reinstalled_node) {
  start(writer("db"));
  const std::string name = where("db").substr(2);
  lose(name);
  join("new").agent_name = name;
  change(volumes::NodesSeen{{{name, false}, {"new", true}}});
  const auto list = [&](std::vector<volumes::Volume> found) {
    change(volumes::Listed{{"new", name}, core_.volumes().revision(), std::move(found)});
    pass(3);
    return launches_["db"].size();
  };
  EXPECT_EQ(list({}), 1U);
  EXPECT_EQ(list({{.name = "data", .state = volumes::State::current}}), 2U);
  EXPECT_THAT(where("db"), testing::HasSubstr("1@new"));
}

TEST_F(VolumeBindings, replicas_spread_and_each_returns_to_its_own_copy) {
  const App three = spread(writer("db"), 3);
  start(three);
  const std::string before = where("db");
  EXPECT_EQ(core_.volumes().all().size(), 3U);
  erase("db");
  start(on("a1", app("filler")));
  start(three);
  EXPECT_EQ(where("db"), before);
}

TEST_F(VolumeBindings, a_volume_that_nobody_writes_ties_no_reader) {
  start(on("a1", reader("web")));
  start(reader("web"));
  drain("a1");
  drain("a2");
  EXPECT_EQ(where("web"), "1@a3");
}

TEST_F(VolumeBindings, nothing_starts_on_a_locked_volume_or_beside_it) {
  change(volumes::Placed{{.name = "data", .node = {"a2", "a2"}}});
  change(volumes::Locked{"move", {{"a2", "data"}, {"a3", "data"}}});
  start(writer("db"));
  change(volumes::Placed{{.name = "data", .node = {"a3", "a3"}}, "a2"});
  pass(1);
  EXPECT_EQ(where("db"), "");
  change(volumes::Locked{"move", {}});
  pass(1);
  EXPECT_EQ(where("db"), "1@a3");
}

TEST_F(VolumeBindings, a_suspended_instance_keeps_its_room_while_it_is_wanted) {
  on_launch_ = [this](const App&, const TaskLaunch&, const std::string& agent) {
    set_free(agents_[agent], "cpus", 1000);
  };
  App db = on("a1", writer("db"));
  App rival = on("a1", app("rival"));
  db.cpus_milli = rival.cpus_milli = 3000;
  start(db);
  start(rival);
  for (const std::uint32_t instances : {1U, 0U}) {
    step(Suspend{now_, 1, "db", "backup", Suspension{{1}, "backup"}});
    set_free(agents_["a1"], "cpus", 4000);
    pass(2);
    fail_over();
    pass(2);
    EXPECT_EQ(where("db") + where("rival"), "");
    db.instances = instances;
    start(db);
    step(Suspend{now_, 1, "db", "backup"});
    pass(2);
    EXPECT_EQ(where(instances == 1 ? "db" : "rival"), "1@a1");
  }
}

TEST_F(VolumeBindings, a_single_writer_returns_to_its_directory_after_it_had_replicas) {
  start(with_directory(1));
  const std::string before = where("stack/db");
  start(with_directory(0));
  agents_.erase(before.substr(2));
  start(with_directory(2));
  start(with_directory(1));
  EXPECT_EQ(where("stack/db"), "");
  join(before.substr(2));
  pass(1);
  EXPECT_EQ(where("stack/db").substr(1), before.substr(1));
}

TEST_F(VolumeBindings, a_failover_during_a_deployment_creates_no_host_path) {
  App slow = with_directory(2);
  slow.command = "sick";
  slow.health_checks = "check";
  start(slow);
  EXPECT_THAT(launches_["stack/db"].back().existing, testing::IsEmpty());
  lose(where("stack/db").substr(2, 2));
  pass(2);
  EXPECT_THAT(launches_["stack/db"].back().existing, testing::ElementsAre("/mnt/db"));
}

TEST_F(VolumeBindings, a_replica_outside_compose_gets_no_empty_directory_either) {
  App plain = with_directory(2);
  plain.labels.clear();
  start(plain);
  lose(where("stack/db").substr(2, 2));
  pass(2);
  EXPECT_THAT(launches_["stack/db"].back().existing, testing::ElementsAre("/mnt/db"));
}

TEST_F(VolumeBindings, a_single_writer_outside_compose_waits_for_its_directory) {
  App plain = with_directory(1);
  plain.labels.clear();
  start(plain);
  const std::string home = where("stack/db").substr(2);
  EXPECT_NE(core_.volumes().find({home, "/mnt/db"}), nullptr);
  fail_over();
  drain(home);
  pass(5);
  EXPECT_EQ(where("stack/db"), "");
}

TEST_F(VolumeBindings, a_writer_that_was_stopped_before_the_upgrade_creates_no_host_path) {
  start(with_directory(2));  // which leaves no record, like a single one of 0.7.0
  App stopped = with_directory(0);
  stopped.keeps = Keeps::folders;
  start(stopped);
  fail_over();
  start(with_directory(1));
  EXPECT_THAT(launches_["stack/db"].back().existing, testing::ElementsAre("/mnt/db"));
}

TEST_F(VolumeBindings, the_records_of_a_leader_without_a_catalog_win) {
  start(on("a1", writer("db")));
  const auto outdated = volumes_;
  erase("db");
  change(volumes::Marked{{"a1", "data"}, std::nullopt});
  start(on("a2", writer("db")));
  volumes_ = outdated;
  next_catalog_.is_outdated = true;
  fail_over();
  erase("db");
  start(writer("db"));
  EXPECT_EQ(where("db"), "1@a2");
}

TEST_F(VolumeBindings, a_restored_cluster_does_not_create_a_volume_that_has_moved) {
  App db = on("a1", writer("db"));
  start(db);
  next_catalog_.is_outdated = true;
  fail_over();
  EXPECT_TRUE(volumes::must_exist(core_.volumes(), {"a1", "data"}));
  db.instances = 0;
  start(db);
  next_catalog_.is_outdated = true;
  fail_over();
  change(volumes::Listed{{"a1", "a1"}, core_.volumes().revision(), {}});
  db.instances = 1;
  start(db);
  EXPECT_THAT(launches_["db"].back().existing, testing::ElementsAre("data"));
}

TEST_F(VolumeBindings, a_run_does_not_succeed_without_its_data) {
  App run = on("a1", writer("job.dump-1", "dumps"));
  run.labels["synod.job"] = "dump";
  start(run);
  erase(run.name);
  start(on("a2", writer("db")));
  start(on("a3", run));
  EXPECT_EQ(where(run.name), "");
  run.claims.push_back({volumes::Kind::named, "data", false});
  start(run);
  EXPECT_THAT(launches_[run.name].back().existing, testing::ElementsAre("dumps", "data"));
}

TEST_F(VolumeBindings, the_loss_of_a_volume_that_is_only_read_needs_consent) {
  change(volumes::Placed{{.name = "data", .node = {"a2", "a2"}}});
  EXPECT_FALSE(volumes_at_risk(core_, "a2").at(0).has_owner);
  start(reader("web"));
  EXPECT_TRUE(volumes_at_risk(core_, "a2").at(0).has_owner);
}

TEST_F(VolumeBindings, a_volume_that_an_earlier_version_left_elsewhere_is_not_created_again) {
  start(on("a1", writer("db", "old")));
  erase("db");
  start(on("a2", writer("db", "new")));
  EXPECT_THAT(volume_warnings(core_, writer("db", "old")),
              testing::ElementsAre(testing::HasSubstr("synod volume move")));
  start(writer("db", "old"));
  EXPECT_THAT(launches_["db"].back().existing, testing::ElementsAre("old"));
}

TEST_F(VolumeBindings, apps_that_need_one_port_each_have_their_own_volume_of_a_name) {
  const auto server = [](const std::string& name) {
    App made = publishing(name, "tcp", "");
    made.keeps = Keeps::volumes;
    made.claims = writer(name).claims;
    return made;
  };
  start(server("one"));
  EXPECT_THAT(volume_warnings(core_, writer("worker")),
              testing::ElementsAre(testing::HasSubstr("shares the volume")));
  EXPECT_THAT(volume_warnings(core_, server("two")),
              testing::ElementsAre(testing::HasSubstr("host port")));
  start(server("two"));
  const std::string own = where("two");
  EXPECT_THAT(own, testing::Not(testing::AnyOf("", where("one"))));
  erase("two");
  start(writer("two"));
  EXPECT_EQ(where("two"), own);
}

TEST_F(VolumeBindings, a_reader_waits_with_its_writer_for_the_restore_of_a_lost_volume) {
  start(on("a3", writer("db")));
  lose("a3");
  change(volumes::NodesSeen{{{"a1", true}, {"a2", true}}});
  start(reader("web"));
  EXPECT_EQ(where("web"), "");
  change(volumes::Placed{{.name = "data", .node = {"a2", "a2"}}, "a3"});
  pass(1);
  EXPECT_EQ(where("web"), "1@a2");
}

// Against a model of the disks. A named volume has two writers and a reader, and a host path or an
// image's volume one writer.
class VolumeHistory : public VolumeBindings {
 public:
  VolumeHistory(std::uint64_t seed, volumes::PlantedBug bug) : prng_(seed) {
    next_catalog_.planted = bug;
    fail_over();
    for (const char* name : {"v0", "v1"}) {
      draw_mount(name);
    }
    on_launch_ = [this](const App& one, const TaskLaunch& task, const std::string& agent) {
      const std::string& volume = volume_of_.at(one.name);
      if (!newest_.contains(volume)) {
        if (one.claims.empty() || one.claims.front().writes) {
          newest_[volume] = agent;
        }
      } else if (newest_[volume] != agent) {
        finding_ = one.name + " starts without its data";
      } else if (task.existing.empty() && confirmed_.contains(volume) && !volume.starts_with('/')) {
        finding_ = one.name + " may create its volume again";
      }
      disks_[agent].insert(volume);
    };
  }

  std::string run() {
    for (int i = 0; i < 40 && finding_.empty(); ++i) {
      act(mounts_.at(prng_.below(2)), "a" + std::to_string(1 + prng_.below(3)));
      pass(1);
      for (const auto& [name, agent] : newest_) {
        confirmed_.insert(name);
        if (std::ranges::count(volumes_at_risk(core_, agent), name,
                               [](const auto& one) { return one.volume->name; }) == 0) {
          finding_ = name + " is not at risk on " + agent;
        }
      }
      for (const auto& [name, most] : most_) {
        if (most > 1 && !name.ends_with("-r")) {
          finding_ = name + " has written twice at once";
        }
      }
    }
    return finding_;
  }

 private:
  struct Mount {
    volumes::Volume volume;  // as an operation or a listing has it
    std::vector<App> users;
  };

  void TestBody() override {}

  void draw_mount(const std::string& name) {
    using enum volumes::Kind;
    Mount mount{{.kind = std::array{named, anonymous, directory}.at(prng_.below(3)),
                 .name = name,
                 .state = volumes::State::current},
                {writer(name + "-a", name), writer(name + "-b", name), reader(name + "-r", name)}};
    if (mount.volume.kind != named) {
      const bool is_path = mount.volume.kind == directory;
      mount.volume.name = is_path ? "/" + name : name + ".1.anonymous.data";
      mount.volume.users = {name + ".1"};
      mount.users = {is_path ? app(name) : database(name)};
      if (is_path) {
        mount.users[0].claims = {{directory, mount.volume.name}};
        mount.users[0].keeps = Keeps::volumes;
      }
    }
    for (const App& user : mount.users) {
      volume_of_[user.name] = mount.volume.name;
    }
    mounts_.push_back(std::move(mount));
  }

  void restore_on(const std::string& agent, const Mount& mount) {
    for (const App& user : mount.users) {
      erase(user.name);
    }
    volumes::Volume placed = mount.volume;
    placed.node = {agent, agent};
    disks_[agent].insert(placed.name);  // the old files stay
    change(volumes::Placed{placed, std::exchange(newest_[placed.name], agent)});
  }

  void list(const std::string& agent) {
    volumes::Listed listed{{agent, agent}, core_.volumes().revision(), {}};
    for (const Mount& mount : mounts_) {
      if (mount.volume.kind != volumes::Kind::directory &&
          disks_[agent].contains(mount.volume.name)) {
        listed.found.push_back(mount.volume);
      }
    }
    change(listed);
  }

  void act(const Mount& mount, const std::string& agent) {
    App one = mount.users.at(prng_.below(mount.users.size()));
    switch (prng_.below(13)) {
      case 0: return erase(one.name);
      case 1: return fail_over();
      case 2: return reboot(agent);
      case 3: return deploy(mount.users);
      case 4: return static_cast<void>(agents_.erase(agent) != 0 || join(agent).id.empty());
      case 5: return restore_on(agent, mount);
      case 6: return list(agent);
      case 7: return drain(agent);
      case 8: one.instances = 0; break;
      case 9: one.env["RELEASE"] = std::to_string(prng_.below(100)); break;
      default: break;
    }
    deploy({one});
  }

  Prng prng_;
  std::vector<Mount> mounts_;
  std::map<std::string, std::string> volume_of_;        // by app
  std::map<std::string, std::string> newest_;           // agents, by volume
  std::set<std::string> confirmed_;                     // volumes
  std::map<std::string, std::set<std::string>> disks_;  // volumes, by agent
  std::string finding_;
};

TEST(VolumeHistories, every_start_finds_the_newest_data) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    ASSERT_EQ(VolumeHistory(seed, volumes::PlantedBug::none).run(), "") << "seed " << seed;
  }
}

TEST(VolumeHistories, planted_bugs_are_found) {
  using enum volumes::PlantedBug;
  for (const auto bug : {claim_ignores_volume, missing_copy_recreated, idle_volume_not_at_risk,
                         stale_copy_attached}) {
    std::string finding;
    for (std::uint64_t seed = 1; seed <= 100 && finding.empty(); ++seed) {
      finding = VolumeHistory(seed, bug).run();
    }
    EXPECT_NE(finding, "") << "bug " << static_cast<int>(bug);
  }
}

}  // namespace
}  // namespace synod::services::core
