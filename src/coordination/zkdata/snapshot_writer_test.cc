// What is written for ZooKeeper is read by what reads ZooKeeper's. That ZooKeeper itself loads it,
// interop/moving-in sees.
#include "coordination/zkdata/snapshot_writer.h"

#include <gtest/gtest.h>

#include <string>

#include "coordination/zkdata/data_tree.h"
#include "coordination/znode/node.h"
#include "test/script/kept.h"

namespace synod::zkdata {
namespace {

constexpr std::int64_t owner = 0x100013953150000;

znode::State small_state() {
  znode::State state;
  const znode::BatchHeader header{WallTime{1'700'000'000'000}, znode::rules_version_max, {}};
  const auto apply = [&](std::uint64_t sequence, znode::CommandRequest request) {
    znode::Command command;
    command.session = SessionId(owner);
    command.generation = Generation(sequence == 0 ? 0 : 1);
    command.sequence = Sequence(sequence);
    command.identities = {zkwire::Id{"digest", "ann:x"}};
    command.request = std::move(request);
    const znode::Effects effects = state.apply(header, command);
    EXPECT_EQ(effects.outcome.code, zkwire::Code::ok) << sequence;
  };
  const auto create = [&](std::uint64_t sequence, const std::string& path, zkwire::Buffer data,
                          zkwire::AclList acl, std::int32_t flags, zkwire::OpCode op,
                          std::int64_t ttl = -1) {
    apply(sequence,
          znode::ClientWrite{op, zkwire::CreateRequest{path, std::move(data), acl, flags, ttl}});
  };
  const zkwire::AclList open = zkwire::open_acl();
  const zkwire::AclList hers = {{zkwire::perm::all, {"digest", "ann:x"}}};
  using zkwire::OpCode;
  apply(0, znode::CreateSession{1, 30'000, password_of(owner), 1});
  create(1, "/a", "data", open, 0, OpCode::create);
  create(2, "/a/null", std::nullopt, hers, 0, OpCode::create);
  create(3, "/a/mine", "", hers, zkwire::create_flag::ephemeral, OpCode::create);
  create(4, "/a-box", "", open, zkwire::create_flag::container, OpCode::create_container);
  create(5, "/a/q-", "1", open, zkwire::create_flag::persistent_sequential, OpCode::create);
  return state;
}

Bytes written(const znode::State& state) {
  Bytes file;
  EXPECT_TRUE(write_snapshot(state, [&file](ByteView piece) {
    file += piece;
    return Status();
  }));
  return file;
}

TEST(SnapshotWriter, what_it_writes_is_read_as_the_same_state) {
  const znode::State state = small_state();
  const Bytes file = written(state);
  DataTree tree;
  const Status loaded = tree.load(file, state.last_zxid());
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_TRUE(tree.has_digest());
  EXPECT_TRUE(tree.agrees());
  EXPECT_EQ(tree.last_zxid(), state.last_zxid());
  const auto again = tree.state();
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_EQ(written(*again), file);
  EXPECT_EQ(again->sessions().begin()->second.password, password_of(owner));
  EXPECT_EQ(again->tree().find("/a-box")->owner, znode::owner_container);
  EXPECT_TRUE(again->tree().find("/a/null")->data_null());
  EXPECT_FALSE(again->tree().find("/a/mine")->data_null());
}

TEST(SnapshotWriter, its_bytes_are_those_that_were_kept) {
  script::expect_kept(std::string(SYNOD_SOURCE_DIR) + "/testdata/written/snapshot.hex",
                      written(small_state()));
}

TEST(SnapshotWriter, names_are_zookeepers) {
  EXPECT_EQ(snapshot_name(Zxid(0)), "snapshot.0");
  EXPECT_EQ(snapshot_name(Zxid(0x10000000a)), "snapshot.10000000a");
}

TEST(SnapshotWriter, ends_with_the_first_error_of_the_sink) {
  int calls = 0;
  const Status status = write_snapshot(small_state(), [&calls](ByteView) -> Status {
    ++calls;
    return Error{ErrorCode::full, "no room"};
  });
  EXPECT_EQ(status.error().code, ErrorCode::full);
  EXPECT_EQ(calls, 1);
}

// A tree that follows an ensemble is written and goes on like the one that stays.
TEST(SnapshotWriter, a_tree_goes_on_from_what_it_wrote) {
  const auto kept = [](const std::string& name) {
    return script::read_kept(std::string(SYNOD_SOURCE_DIR) + "/testdata/3.8/" + name + ".hex");
  };
  DataTree tree;
  ASSERT_TRUE(tree.load(kept("snapshot.5"), Zxid(5)));
  ASSERT_TRUE(tree.replay(kept("log.4")));
  Bytes file;
  SnapshotWriter out([&file](ByteView piece) {
    file += piece;
    return Status();
  });
  ASSERT_TRUE(tree.write(out));
  ASSERT_TRUE(out.finish(tree.through(), tree.digest()));
  DataTree other;
  ASSERT_TRUE(other.load(file, tree.through()));
  for (DataTree* each : {&tree, &other}) {
    for (const char* log : {"log.7", "log.b"}) {
      ASSERT_TRUE(each->replay(kept(log)));
    }
    EXPECT_TRUE(each->agrees());
  }
  EXPECT_EQ(written(*tree.state()), written(*other.state()));
}

}  // namespace
}  // namespace synod::zkdata
