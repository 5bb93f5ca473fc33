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

TEST_F(VolumeBindings, constraints_win_with_a_warning) {
  start(on("a3", writer("db")));
  erase("db");
  EXPECT_THAT(volume_warnings(core_, writer("db")), testing::IsEmpty());
  EXPECT_THAT(volume_warnings(core_, on("a1", writer("db"))),
              testing::ElementsAre(testing::HasSubstr("data on a3")));
  start(on("a1", writer("db")));
  EXPECT_EQ(where("db"), "1@a1");
}

TEST_F(VolumeBindings, replicas_spread_and_each_returns_to_its_own_copy) {
  App three = writer("db");
  three.instances = 3;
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

// Two writers and a reader for each of two volumes, against a model of the disks.
class VolumeHistory : public VolumeBindings {
 public:
  VolumeHistory(std::uint64_t seed, volumes::PlantedBug bug) : prng_(seed) {
    next_catalog_.planted = bug;
    fail_over();
    on_launch_ = [this](const App& one, const TaskLaunch& task, const std::string& agent) {
      const volumes::Claim& claim = one.claims.front();
      if (!newest_.contains(claim.name)) {
        if (claim.writes) {
          newest_[claim.name] = agent;
        }
      } else if (newest_[claim.name] != agent) {
        finding_ = one.name + " starts without its data";
      } else if (task.existing.empty() && confirmed_.contains(claim.name)) {
        finding_ = one.name + " may create its volume again";
      }
      disks_[agent].insert(claim.name);
    };
  }

  std::string run() {
    for (int i = 0; i < 40 && finding_.empty(); ++i) {
      act("v" + std::to_string(prng_.below(2)), "a" + std::to_string(1 + prng_.below(3)));
      pass(1);
      for (const auto& [name, agent] : newest_) {
        confirmed_.insert(name);
        if (std::ranges::count(volumes_at_risk(core_, agent), name,
                               [](const auto& one) { return one.volume->name; }) == 0) {
          finding_ = name + " is not at risk on " + agent;
        }
      }
    }
    return finding_;
  }

 private:
  void TestBody() override {}

  void act(const std::string& volume, const std::string& agent) {
    const std::array users = {writer(volume + "-a", volume), writer(volume + "-b", volume),
                              reader(volume + "-r", volume)};
    const App& one = users.at(prng_.below(users.size()));
    volumes::Listed listed{{agent, agent}, core_.volumes().revision(), {}};
    switch (prng_.below(9)) {
      case 0: return erase(one.name);
      case 1: return fail_over();
      case 2: return reboot(agent);
      case 3: return deploy({users[0], users[1]});
      case 4: return static_cast<void>(agents_.erase(agent) != 0 || join(agent).id.empty());
      case 5:  // a restore elsewhere, which leaves the old files
        for (const App& user : users) {
          erase(user.name);
        }
        disks_[agent].insert(volume);
        return change(volumes::Placed{{.name = volume, .node = {agent, agent}},
                                      std::exchange(newest_[volume], agent)});
      case 6:
        for (const std::string& name : disks_[agent]) {
          listed.found.push_back({.name = name, .state = volumes::State::current});
        }
        return change(listed);
      default: return deploy({one});
    }
  }

  Prng prng_;
  std::map<std::string, std::string> newest_;           // agents, by volume
  std::set<std::string> confirmed_;                     // volumes
  std::map<std::string, std::set<std::string>> disks_;  // volumes, by agent
  std::string finding_;
};

TEST(VolumeHistories, every_start_finds_the_newest_data) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    ASSERT_EQ(VolumeHistory(seed, volumes::PlantedBug::none).run(), "") << "seed " << seed;
  }
}

TEST(VolumeHistories, planted_bugs_are_found) {
  using enum volumes::PlantedBug;
  for (const auto bug : {claim_ignores_volume, missing_copy_recreated, idle_volume_not_at_risk,
                         stale_copy_attached}) {
    std::string finding;
    for (std::uint64_t seed = 1; seed <= 20 && finding.empty(); ++seed) {
      finding = VolumeHistory(seed, bug).run();
    }
    EXPECT_NE(finding, "") << "bug " << static_cast<int>(bug);
  }
}

}  // namespace
}  // namespace synod::services::core
