// What a coordinator left is replayed, to any point, and what is founded from it opens as a sound
// log of another cluster.
#include "coordination/coordinator/journal/offline.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "coordination/coordinator/node.h"
#include "coordination/storage/log_salvage.h"
#include "coordination/zkwire/records.h"
#include "sim/machine.h"
#include "sim/world.h"

namespace synod::coordinator {
namespace {

constexpr const char* offline_place = "/data";

DataPlace place_in(const std::string& directory) {
  return {directory + "/log", directory + "/snapshots"};
}

// A log as a leader writes it: epochs opened, one create a slot.
class WrittenLog {
 public:
  WrittenLog(ports::Disk& disk, const std::string& directory,
             const storage::LogOptions& options = {}) {
    auto opened = storage::Log::open(disk, directory + "/log", options, 1);
    EXPECT_TRUE(opened && opened->log != nullptr);
    log_ = std::move(opened->log);
    storage::Identity identity;
    identity.cluster = ClusterId(77);
    identity.node = NodeId(3);
    identity.incarnation = Incarnation(5);
    paxos::Member member;
    member.node = NodeId(3);
    member.incarnation = Incarnation(5);
    identity.founders = paxos::encode(paxos::Membership({member}));
    log_->append(identity);
    log_->append(storage::Promise{{1, NodeId(3)}});
    storage::Adopt adopt;
    adopt.ballot = {1, NodeId(3)};
    log_->append(adopt);
  }

  void open() { append(paxos::EntryKind::open, paxos::encode(paxos::Ballot{1, NodeId(3)})); }
  void create(const std::string& path, std::int64_t at_ms) {
    znode::Command command;
    znode::CreateSession session;
    session.minter = ++sessions_;
    session.timeout_ms = 4000;
    session.password = Bytes(16, 'p');
    command.session = SessionId(static_cast<std::int64_t>(sessions_));
    command.request = session;
    znode::Command create;
    create.session = command.session;
    create.generation = Generation(1);
    create.sequence = Sequence(1);
    zkwire::CreateRequest request;
    request.path = path;
    request.acl = zkwire::open_acl();
    create.request = znode::ClientWrite{zkwire::OpCode::create, request};
    append(paxos::EntryKind::batch,
           znode::encode_batch(znode::BatchHeader{WallTime{at_ms}, znode::rules_version_max, {}},
                               {znode::encode_command(command), znode::encode_command(create)}));
  }
  void finish() {
    log_->append(storage::Chosen{Slot(slot_.value() - 1)});
    EXPECT_TRUE(log_->flush());
    EXPECT_TRUE(log_->flush_witness());
  }

 private:
  void append(paxos::EntryKind kind, Bytes bytes) {
    const paxos::Entry entry = paxos::make_entry(kind, std::move(bytes));
    slot_ = slot_.next();
    chain_ = paxos::chain_after(chain_, slot_, entry);
    Bytes value(1, static_cast<char>(kind));
    value.append(*entry.value);
    log_->append(storage::Value{{1, NodeId(3)}, slot_, chain_.value(), value});
  }

  std::unique_ptr<storage::Log> log_;
  Slot slot_;
  paxos::Chain chain_;
  std::uint32_t sessions_ = 0;
};

class Offline : public testing::Test {
 protected:
  Offline() : world_(sim::WorldOptions{.seed = 3}) {
    sim::MachineOptions machine;
    machine.name = "m";
    machine.address = "10.0.0.1";
    disk_ = &world_.add_machine(machine).disk();
    WrittenLog log(*disk_, offline_place);
    log.open();
    log.create("/a", 1000);
    log.create("/b", 2000);
    log.open();
    log.create("/c", 3000);
    log.finish();
  }

  static bool has(const Replayed& replayed, const std::string& path) {
    return replayed.state.tree().find(path) != nullptr;
  }

  sim::World world_;
  sim::SimDisk* disk_ = nullptr;
};

TEST_F(Offline, everything_is_replayed) {
  const auto all = replay(*disk_, place_in(offline_place), {});
  ASSERT_TRUE(all);
  EXPECT_TRUE(has(*all, "/a") && has(*all, "/b") && has(*all, "/c"));
  EXPECT_EQ(all->slot, Slot(5));
  EXPECT_EQ(all->chosen, Slot(4));
  EXPECT_EQ(all->node, NodeId(3));
  EXPECT_EQ(all->time, WallTime{3000});
  EXPECT_EQ(all->state.last_zxid().value(), (std::int64_t{2} << 32) + 2);
}

TEST_F(Offline, a_replay_ends_at_a_zxid_a_time_or_a_slot) {
  ReplayLimit limit;
  limit.zxid = Zxid((std::int64_t{1} << 32) + 3);  // in the midst of a batch: a session, no node
  auto some = replay(*disk_, place_in(offline_place), limit);
  ASSERT_TRUE(some);
  EXPECT_TRUE(has(*some, "/a") && !has(*some, "/b"));
  EXPECT_EQ(some->state.last_zxid(), *limit.zxid);
  limit = {};
  limit.time = WallTime{2500};
  some = replay(*disk_, place_in(offline_place), limit);
  ASSERT_TRUE(some);
  EXPECT_TRUE(has(*some, "/b") && !has(*some, "/c"));
  limit = {};
  limit.slot = Slot(2);
  some = replay(*disk_, place_in(offline_place), limit);
  ASSERT_TRUE(some);
  EXPECT_TRUE(has(*some, "/a") && !has(*some, "/b"));
}

// Damage in the last record of a log looks like a write that was cut short.
TEST_F(Offline, a_log_that_ends_before_the_limit_is_missing_a_slot) {
  const auto missing = [this](ReplayLimit limit) {
    limit.slot = Slot(7);
    const auto replayed = replay(*disk_, place_in(offline_place), limit);
    return replayed ? replayed->missing : Slot(UINT64_MAX);
  };
  const std::int64_t last_zxid = (std::int64_t{2} << 32) + 2;
  ReplayLimit limit;
  limit.zxid = Zxid(last_zxid + 1);
  EXPECT_EQ(missing(limit), Slot(6));
  limit.zxid = Zxid(last_zxid);
  EXPECT_EQ(missing(limit), Slot());
  limit = {};
  limit.time = WallTime{3500};
  EXPECT_EQ(missing(limit), Slot(6));
  limit.time = WallTime{2500};
  EXPECT_EQ(missing(limit), Slot());
}

// The server fell so far behind that it took a snapshot from another one: what it had before can
// still be restored, what it never had is said to be missing.
TEST_F(Offline, moments_before_a_snapshot_of_a_peer_are_replayed) {
  {
    auto opened = storage::Log::open(*disk_, std::string(offline_place) + "/log", {}, 9);
    ASSERT_TRUE(opened && opened->log != nullptr);
    storage::Adopt adopt;
    adopt.ballot = {2, NodeId(3)};
    adopt.keep_through = adopt.last = Slot(50);
    adopt.snapshot = true;
    opened->log->append(adopt);
    ASSERT_TRUE(opened->log->flush());
  }
  ReplayLimit limit;
  limit.slot = Slot(3);
  auto some = replay(*disk_, place_in(offline_place), limit);
  ASSERT_TRUE(some);
  EXPECT_TRUE(has(*some, "/a") && has(*some, "/b"));
  EXPECT_EQ(some->missing, Slot());
  limit.slot = Slot(20);
  some = replay(*disk_, place_in(offline_place), limit);
  ASSERT_TRUE(some);
  // Slot 5 was not known to be chosen.
  EXPECT_EQ(some->missing, Slot(5));
  EXPECT_EQ(some->missing_through, Slot(50));
}

// The last disk of an ensemble, which lost a part of its log: what it has before that is kept,
// known to be chosen or not.
TEST_F(Offline, all_before_a_lost_segment_is_recovered) {
  storage::LogOptions options;
  options.first_segment_size_bytes = options.segment_size_bytes = 16 << 10;
  options.group_size_bytes = 2 << 10;
  {
    WrittenLog log(*disk_, "/lost", options);
    log.open();
    for (int i = 1; i <= 200; ++i) {
      log.create("/n" + std::to_string(i), 1000 + i);
    }
    log.finish();
  }
  ASSERT_TRUE(disk_->remove("/lost/log/segment-0000000000000003"));
  const auto all = replay(*disk_, place_in("/lost"), {});
  ASSERT_TRUE(all) << all.error().message;
  ASSERT_GT(all->missing, Slot(10));
  EXPECT_GT(all->missing_through, all->missing);
  // The first slot opened the epoch.
  EXPECT_TRUE(has(*all, "/n" + std::to_string(all->missing.value() - 2)));
}

TEST_F(Offline, what_is_founded_anew_is_another_cluster_with_the_same_tree) {
  auto all = replay(*disk_, place_in(offline_place), {});
  ASSERT_TRUE(all);
  const Zxid before = all->state.last_zxid();
  begin_anew(all->state, WallTime{9000});
  EXPECT_TRUE(all->state.sessions().empty());
  EXPECT_EQ(all->state.check(), "");
  EXPECT_GE(all->state.last_zxid().value() >> 32, (before.value() >> 32) + 256);
  Refounding founding;
  founding.cluster = ClusterId(88);
  founding.node = NodeId(3);
  paxos::Member member;
  member.node = NodeId(3);
  member.incarnation = Incarnation(9);
  founding.membership = paxos::Membership({member});
  ASSERT_TRUE(write_founded(*disk_, place_in("/new"), *all, founding, 2));
  EXPECT_FALSE(write_founded(*disk_, place_in("/new"), *all, founding, 3));
  const auto again = replay(*disk_, place_in("/new"), {});
  ASSERT_TRUE(again);
  EXPECT_EQ(again->cluster, ClusterId(88));
  EXPECT_EQ(again->membership, founding.membership);
  EXPECT_EQ(again->state.digest(), all->state.digest());
  EXPECT_EQ(again->slot, again->last);
}

}  // namespace
}  // namespace synod::coordinator
