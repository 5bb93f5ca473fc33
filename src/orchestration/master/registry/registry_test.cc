#include "orchestration/master/registry/registry.h"

#include <gtest/gtest.h>

#include "coordination/election/names.h"
#include "orchestration/master/protocol/scheduler_calls.h"
#include "orchestration/master/registry/store_for_tests.h"
#include "orchestration/mesos/v1.h"

namespace synod::master {
namespace {

class RegistryTest : public ::testing::Test {
 protected:
  struct Master {
    TestStore store;
    std::vector<std::uint64_t> done;
    std::vector<std::string> failed;
    std::string fatal;
    bool taken = false;
    bool chronicles = false;  // notes each change that is done
    std::optional<ReignRecord> before;
    std::optional<Registry> registry;

    Master(StepLane& lane, Service& service, const std::string& id,
           PlantedBug planted = PlantedBug::none)
        : store(lane, service) {
      RegistryOptions options;
      options.path = "/mesos.synod";
      options.master_id = id;
      options.address = id + ":5050";
      options.planted = planted;
      Registry::Handlers handlers;
      handlers.taken = [this](std::optional<ReignRecord> reign) {
        taken = true;
        before = reign;
      };
      handlers.done = [this](core::OperationKey key) {
        done.push_back(key.value());
        if (chronicles) {
          registry->note({{1}, "kind", "text"});
        }
      };
      handlers.failed = [this](core::OperationKey key, const std::string& why) {
        failed.push_back(std::to_string(key.value()) + " " + why);
      };
      handlers.fatal = [this](const std::string& why) { fatal = why; };
      registry.emplace(lane, store, options, handlers);
    }
    void admit(std::uint64_t key, const std::string& agent, std::size_t size = 0) {
      registry->change(
          {core::OperationKey(key), {}, core::AdmitAgent{{{agent}, "h", "", 1, Bytes(size, 'x')}}});
    }
  };

  // As the election does it: the old candidate is gone, the epoch is raised, the winner is told.
  static core::Leadership raise(Service& service, const std::string& candidate) {
    election::EpochRecord epoch;
    epoch.lineage = uuid_from_words(1, 2);
    auto& node = service.nodes["/mesos.synod/epoch"];
    const auto before = election::decode_epoch_record(node.data);
    epoch.epoch = before ? before->epoch.next() : MasterEpoch(1);
    epoch.candidate_path = "/mesos/" + candidate;
    node = {election::encode(epoch), node.version + 1};
    service.nodes[epoch.candidate_path] = {};
    return {epoch.lineage, epoch.epoch};
  }
  void elect(Master& master, const std::string& candidate) {
    const core::Leadership leadership = raise(service_, candidate);
    master.registry->take_over(leadership, "/mesos/" + candidate, {5});
    lane_.run_for(Duration::seconds(1));
  }

  StepLane lane_;
  Service service_;
};

TEST_F(RegistryTest, what_one_master_wrote_the_next_one_reads) {
  Master a(lane_, service_, "a");
  elect(a, "1");
  ASSERT_TRUE(a.taken);
  EXPECT_FALSE(a.before);
  a.admit(1, "s1");
  lane_.run_for(Duration::seconds(1));
  EXPECT_EQ(a.done, std::vector<std::uint64_t>{1});
  Master b(lane_, service_, "b");
  elect(b, "2");
  ASSERT_TRUE(b.taken);
  ASSERT_TRUE(b.before);
  EXPECT_EQ(b.before->address, "a:5050");
  EXPECT_EQ(b.before->epoch, MasterEpoch(1));
  EXPECT_EQ(b.registry->records().snapshot().admitted.size(), 1U);
}

TEST_F(RegistryTest, a_deposed_master_changes_nothing) {
  Master a(lane_, service_, "a");
  elect(a, "1");
  Master b(lane_, service_, "b");
  elect(b, "2");
  const auto before = service_.nodes.size();
  a.admit(1, "s1");
  lane_.run_for(Duration::seconds(1));
  EXPECT_EQ(a.done, std::vector<std::uint64_t>{});
  EXPECT_NE(a.fatal, "");
  EXPECT_EQ(service_.nodes.size(), before);
}

TEST_F(RegistryTest, planted_skip_master_epoch_check_lets_a_deposed_master_write) {
  Master a(lane_, service_, "a", PlantedBug::skip_master_epoch_check);
  elect(a, "1");
  Master b(lane_, service_, "b");
  elect(b, "2");
  a.admit(1, "s1");
  lane_.run_for(Duration::seconds(1));
  EXPECT_EQ(a.done, std::vector<std::uint64_t>{1});
}

TEST_F(RegistryTest, a_master_whose_candidate_is_gone_writes_nothing) {
  Master a(lane_, service_, "a");
  elect(a, "1");
  service_.nodes.erase("/mesos/1");
  a.admit(1, "s1");
  lane_.run_for(Duration::seconds(1));
  EXPECT_TRUE(a.done.empty());
  EXPECT_NE(a.fatal, "");
}

TEST_F(RegistryTest, an_epoch_raised_by_another_is_not_taken_for_ours) {
  Master a(lane_, service_, "a");
  const core::Leadership leadership = raise(service_, "1");
  raise(service_, "2");
  a.registry->take_over(leadership, "/mesos/1", {5});
  lane_.run_for(Duration::seconds(1));
  EXPECT_FALSE(a.taken);
  EXPECT_EQ(a.fatal, "another master has been elected");
}

// The old master admits an agent after the new one has read: the agent would be forgotten.
TEST_F(RegistryTest, planted_read_registry_before_epoch_misses_what_the_old_master_writes) {
  Master a(lane_, service_, "a");
  elect(a, "1");
  Master b(lane_, service_, "b", PlantedBug::read_registry_before_epoch);
  b.registry->read_early();
  lane_.run_for(Duration::seconds(1));
  a.admit(1, "s1");
  lane_.run_for(Duration::seconds(1));
  ASSERT_EQ(a.done, std::vector<std::uint64_t>{1});
  elect(b, "2");
  ASSERT_TRUE(b.taken);
  EXPECT_TRUE(b.registry->records().snapshot().admitted.empty());
}

TEST_F(RegistryTest, a_lost_answer_is_settled_by_the_number_that_was_written) {
  for (const auto lose : {TestStore::Lose::answer, TestStore::Lose::write}) {
    Service service;
    Master a(lane_, service, "a");
    a.registry->take_over(raise(service, "1"), "/mesos/1", {5});
    lane_.run_for(Duration::seconds(1));
    a.store.lose = lose;
    const auto writes = service.writes;
    a.admit(1, "s1");
    lane_.run_for(Duration::seconds(1));
    EXPECT_EQ(a.done, std::vector<std::uint64_t>{1});
    EXPECT_EQ(service.writes, writes + 1) << "made once, whatever was lost";
  }
}

TEST_F(RegistryTest, what_waits_goes_together) {
  Master a(lane_, service_, "a");
  elect(a, "1");
  const auto writes = service_.writes;
  for (std::uint64_t key = 1; key <= 100; ++key) {
    a.admit(key, "s" + std::to_string(key));
  }
  lane_.run_for(Duration::seconds(1));
  EXPECT_EQ(a.done.size(), 100U);
  EXPECT_TRUE(std::is_sorted(a.done.begin(), a.done.end()));
  EXPECT_EQ(service_.writes, writes + 2);
}

TEST_F(RegistryTest, what_follows_from_one_write_goes_together) {
  Master a(lane_, service_, "a");
  elect(a, "1");
  a.chronicles = true;
  const auto writes = service_.writes;
  for (std::uint64_t key = 1; key <= 100; ++key) {
    a.admit(key, "s" + std::to_string(key));
  }
  lane_.run_for(Duration::seconds(1));
  EXPECT_EQ(a.done.size(), 100U);
  EXPECT_EQ(a.registry->records().happenings().size(), 100U);
  // The first change; the others with what follows from it; what follows from them.
  EXPECT_EQ(service_.writes, writes + 3);
}

TEST_F(RegistryTest, a_refused_write_is_waited_out) {
  Master a(lane_, service_, "a");
  elect(a, "1");
  a.store.refusal = Error{ErrorCode::internal, "SYSTEMERROR"};
  const WallTime began = lane_.wall();
  a.admit(1, "s1");
  lane_.run_for(Duration::seconds(3600));
  EXPECT_EQ(a.fatal, "") << "an hour is no reason to let others try the same";
  EXPECT_TRUE(a.done.empty());
  ASSERT_TRUE(a.registry->trouble());
  EXPECT_EQ(a.registry->trouble()->why, "SYSTEMERROR");
  EXPECT_LT(a.registry->trouble()->since.millis - began.millis, 1000);
  EXPECT_LT(a.store.log.size(), 1000U) << "the pauses grow";
  a.store.refusal.reset();
  lane_.run_for(Duration::seconds(10));
  EXPECT_EQ(a.done, std::vector<std::uint64_t>{1});
  EXPECT_FALSE(a.registry->trouble());
}

// A full service refuses every create before it looks whether the node exists.
TEST_F(RegistryTest, a_master_takes_over_though_writes_are_refused) {
  Master a(lane_, service_, "a");
  elect(a, "1");
  a.admit(1, "s1");
  lane_.run_for(Duration::seconds(1));
  Master b(lane_, service_, "b");
  b.store.refusal = Error{ErrorCode::internal, "SYSTEMERROR"};
  elect(b, "2");
  EXPECT_TRUE(b.taken);
  EXPECT_EQ(b.registry->records().snapshot().admitted.size(), 1U);
  EXPECT_TRUE(b.registry->trouble());
}

TEST_F(RegistryTest, nothing_is_sent_that_no_service_takes) {
  Master a(lane_, service_, "a");
  elect(a, "1");
  a.admit(1, "large", 1'200'000);
  for (std::uint64_t key = 2; key <= 9; ++key) {
    a.admit(key, "s" + std::to_string(key), 300'000);
  }
  lane_.run_for(Duration::seconds(1));
  ASSERT_EQ(a.failed.size(), 1U);
  EXPECT_EQ(a.failed[0].substr(0, 22), "1 /mesos.synod/agents/");
  EXPECT_EQ(a.done, (std::vector<std::uint64_t>{2, 3, 4, 5, 6, 7, 8, 9}));
  EXPECT_GT(a.store.largest, 300'000U);
  EXPECT_LT(a.store.largest, 0xfffffU) << "ZooKeeper closes the connection over more";
}

TEST_F(RegistryTest, nodes_that_somebody_deleted_are_written_again) {
  for (const char* deleted : {"/mesos.synod", "/mesos.synod/agents", "/mesos.synod/last_change"}) {
    Service service;
    Master a(lane_, service, "a");
    const core::Leadership leadership = raise(service, "1");
    a.registry->take_over(leadership, "/mesos/1", {5});
    lane_.run_for(Duration::seconds(1));
    a.admit(1, "s1");
    a.admit(2, "s2");
    lane_.run_for(Duration::seconds(1));
    std::erase_if(service.nodes,
                  [deleted](const auto& node) { return node.first.starts_with(deleted); });
    a.admit(3, "s3");
    lane_.run_for(Duration::seconds(1));
    EXPECT_EQ(a.done, (std::vector<std::uint64_t>{1, 2, 3})) << deleted;
    EXPECT_EQ(a.fatal, "") << deleted;
    const auto epoch = election::decode_epoch_record(service.nodes["/mesos.synod/epoch"].data);
    ASSERT_TRUE(epoch) << deleted;
    EXPECT_EQ(epoch->lineage, leadership.lineage) << "agents would refuse another";
    Master b(lane_, service, "b");
    b.registry->take_over(raise(service, "2"), "/mesos/2", {5});
    lane_.run_for(Duration::seconds(1));
    EXPECT_EQ(b.registry->records().snapshot().admitted.size(), 3U) << deleted;
  }
}

TEST_F(RegistryTest, a_master_takes_over_though_somebody_deletes_what_it_is_about_to_read) {
  Master a(lane_, service_, "a");
  const core::Leadership leadership = raise(service_, "1");
  a.registry->take_over(leadership, "/mesos/1", {5});
  const auto asked = [&a] { return a.store.log.back() == "read /mesos.synod/epoch"; };
  while (!asked()) {
    lane_.run_for(Duration::millis(1));
  }
  std::erase_if(service_.nodes, [](const auto& node) {
    return node.first.starts_with("/mesos.synod") && node.first != "/mesos.synod/epoch";
  });
  lane_.run_for(Duration::seconds(70));  // it looks for them once a minute
  EXPECT_EQ(a.fatal, "");
  EXPECT_TRUE(a.taken);
  EXPECT_EQ(service_.nodes.count("/mesos.synod/agents"), 1U);
}

TEST_F(RegistryTest, a_master_leads_on_when_its_epoch_is_marked) {
  Master a(lane_, service_, "a");
  elect(a, "1");
  a.admit(1, "s1");
  lane_.run_for(Duration::seconds(1));
  for (const bool needs_rights : {true, false}) {
    auto& node = service_.nodes["/mesos.synod/epoch"];
    auto record = *election::decode_epoch_record(node.data);
    record.needs_rights = needs_rights;
    node = {election::encode(record), node.version + 1};
    a.admit(needs_rights ? 2 : 3, needs_rights ? "s2" : "s3");
    lane_.run_for(Duration::seconds(1));
    EXPECT_EQ(a.fatal, "");
  }
  EXPECT_EQ(a.done, (std::vector<std::uint64_t>{1, 2, 3}));
}

TEST_F(RegistryTest, nodes_that_nobody_writes_are_looked_for) {
  Master a(lane_, service_, "a");
  elect(a, "1");
  a.admit(1, "s1");
  lane_.run_for(Duration::seconds(1));
  const auto before = service_.nodes;
  const auto writes = a.store.log.size();
  std::erase_if(service_.nodes,
                [](const auto& node) { return node.first.starts_with("/mesos.synod/"); });
  lane_.run_for(Duration::seconds(100));
  for (const auto& node : before) {
    EXPECT_EQ(service_.nodes.count(node.first), 1U) << node.first;
  }
  EXPECT_EQ(service_.nodes["/mesos.synod/epoch"].data, before.at("/mesos.synod/epoch").data);
  EXPECT_EQ(a.fatal, "");
  EXPECT_GT(a.store.log.size(), writes);
}

TEST_F(RegistryTest, a_registry_that_is_gone_hears_no_answer) {
  Master a(lane_, service_, "a");
  elect(a, "1");
  a.store.lose = TestStore::Lose::write;
  a.admit(1, "s1");
  lane_.run_for(Duration::millis(1));
  a.registry.reset();  // destroyed with a write under way: nothing may call back
  lane_.run_for(Duration::seconds(1));
  EXPECT_TRUE(a.done.empty());
}

}  // namespace
}  // namespace synod::master
