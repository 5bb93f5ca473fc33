// Early commit notices between whole servers that are far apart (docs/decisions/consensus.md).
#include "coordination/coordinator/restarted_ensemble_test.h"
#include "sim/network.h"

namespace synod::coordinator {
namespace {

constexpr Duration far_delay = Duration::millis(20);  // each way

// A session at one server, on that server's machine.
class NearClient final : public zk::ClientListener {
 public:
  NearClient(sim::SimProcess& process, int server)
      : client_(process, history_, *this,
                {.number = server, .servers = {{RestartedEnsemble::address(server), 2181}}}) {}

  void on_reply(const zk::Operation& operation) override { last_ = operation; }
  zk::Client& client() { return client_; }
  const zk::Operation& last() const { return last_; }

 private:
  zk::History history_;
  zk::Operation last_;
  zk::Client client_;
};

class EarlyCommit : public ::testing::Test {
 protected:
  void start(bool early_commit = true) {
    ensemble_.more_config += early_commit ? "synod.earlyCommit=true\n" : "";
    sim::NetworkOptions& network = ensemble_.world().network().options();
    network.latency_min = network.latency_max = far_delay;
    ensemble_.start_all();
    await_leader();
  }

  // All three vote and follow the same one.
  void await_leader() {
    ensemble_.world().run_for(Duration::seconds(5));
    leader_ = static_cast<int>(ensemble_.node(1)->shared().view.leader.value());
    ASSERT_NE(leader_, 0);
    ASSERT_EQ(ensemble_.node(leader_)->shared().view.synced_followers, 2U);
  }

  int leader() const { return leader_; }
  int follower() const { return (leader_ % 3) + 1; }
  int third() const { return (follower() % 3) + 1; }
  RestartedEnsemble& ensemble() { return ensemble_; }

  template <typename Condition>
  bool await(const Condition& condition) {
    return ensemble_.world().run_until(ensemble_.world().now() + Duration::seconds(20), condition);
  }

  NearClient& connect(int server) {
    const sim::SimProcess& process = ensemble_.machine(server).start(
        "near",
        [server](sim::SimProcess& self) { return std::make_shared<NearClient>(self, server); });
    SYNOD_CHECK(await([&] {
      auto* near = process.program<NearClient>();
      return near != nullptr && near->client().ready();
    }));
    return *process.program<NearClient>();
  }

  bool succeeds(NearClient& near) {
    return await([&] { return near.client().unanswered() == 0; }) && near.last().succeeded();
  }

  std::string begin_create(NearClient& near) {
    std::string path = fmt::format("/n{}", ++created_);
    near.client().submit(zkwire::OpCode::create,
                         zkwire::CreateRequest{path, Bytes(), zkwire::open_acl(), 0, -1});
    return path;
  }

  // How many round trips each of ten writes in a row has waited for.
  std::set<std::int64_t> round_trips(int server) {
    NearClient& near = connect(server);
    std::set<std::int64_t> counts;
    for (int i = 0; i < 10; ++i) {
      const Instant sent = ensemble_.world().now();
      begin_create(near);
      EXPECT_TRUE(succeeds(near));
      counts.insert((ensemble_.world().now() - sent).nanos() / (far_delay * 2).nanos());
    }
    return counts;
  }

  bool has(int server, const std::string& path) {
    return ensemble_.node(server)->shared().state.tree().find(path) != nullptr;
  }

  // The follower's Accepted is held up. The third server answers heartbeats, but flushes late.
  bool sync_sees_write(int server) {
    sim::SimNetwork& network = ensemble_.world().network();
    NearClient& writer = connect(follower());
    NearClient& reader = connect(server);
    ensemble_.world().run_for(Duration::seconds(1));
    ensemble_.machine(third()).disk().faults().flush_delay = far_delay * 10;
    const std::string path = begin_create(writer);
    ensemble_.world().run_for(far_delay * 3 / 2);
    network.cut(ensemble_.machine(follower()).name(), ensemble_.machine(leader()).name());
    EXPECT_TRUE(succeeds(writer));
    EXPECT_FALSE(has(leader(), path));
    reader.client().submit(zkwire::OpCode::sync, zkwire::PathRequest{"/"});
    EXPECT_TRUE(succeeds(reader));
    const bool seen = has(server, path);
    network.heal_all();
    ensemble_.machine(third()).disk().faults().flush_delay = Duration();
    return seen;
  }

 private:
  RestartedEnsemble ensemble_{41, 3};
  int leader_ = 0;
  int created_ = 0;
};

using Counts = std::set<std::int64_t>;

TEST_F(EarlyCommit, AWriteTakesOneRoundTripAtEveryServer) {
  start();
  for (int server = 1; server <= 3; ++server) {
    EXPECT_EQ(round_trips(server), Counts{1}) << server;
  }
}

TEST_F(EarlyCommit, ByDefaultOtherServersHaveAnAcknowledgedWrite) {
  start(false);
  NearClient& writer = connect(follower());
  for (int i = 0; i < 20; ++i) {
    const std::string path = begin_create(writer);
    ASSERT_TRUE(succeeds(writer));
    EXPECT_TRUE(has(leader(), path));
    ensemble().world().run_for(Duration::millis(1));  // the writer tells a reader
    EXPECT_TRUE(has(third(), path));
  }
}

TEST_F(EarlyCommit, ASyncCountsAsPendingUntilItIsAnswered) {
  start(false);
  const auto pending = [this] { return ensemble().node(follower())->shared().view.pending_syncs; };
  NearClient& reader = connect(follower());
  EXPECT_EQ(pending(), 0U);
  sim::SimNetwork& network = ensemble().world().network();
  network.cut(ensemble().machine(follower()).name(), ensemble().machine(leader()).name());
  reader.client().submit(zkwire::OpCode::sync, zkwire::PathRequest{"/"});
  EXPECT_TRUE(await([&] { return pending() == 1; }));
  network.heal_all();
  EXPECT_TRUE(await([&] { return pending() == 0; }));
}

TEST_F(EarlyCommit, ItIsUsedWhileAVoterIsDown) {
  start();
  ensemble().machine(third()).power_off();
  EXPECT_EQ(round_trips(follower()), Counts{1});
}

TEST_F(EarlyCommit, SyncSeesAWriteThatTheLeaderDoesNotKnowAsChosen) {
  start();
  EXPECT_TRUE(sync_sees_write(leader()));
  EXPECT_TRUE(sync_sees_write(third()));
}

TEST_F(EarlyCommit, SyncUnderALeaseSeesItToo) {
  ensemble().more_config = "synod.leaseMs=500\n";
  start();
  ASSERT_TRUE(ensemble().node(leader())->shared().view.lease_held);
  EXPECT_TRUE(sync_sees_write(leader()));
  EXPECT_TRUE(sync_sees_write(third()));
}

TEST_F(EarlyCommit, ASyncThatDoesNotWaitIsFound) {
  ensemble().planted = PlantedBug::early_commit_not_read;
  start();
  EXPECT_FALSE(sync_sees_write(leader()));
  EXPECT_FALSE(sync_sees_write(third()));
}

}  // namespace
}  // namespace synod::coordinator
