// Against files that Apache ZooKeeper 3.8 wrote: testdata/3.8, the logs without the room behind.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "coordination/zkdata/data_tree.h"
#include "coordination/znode/node.h"
#include "test/script/kept.h"

namespace synod::zkdata {
namespace {

// A client of that server said so.
constexpr std::int64_t client = 0x100013953150000;
constexpr char clients_password[] = "a10e184f1a126431e7dcd7d3f3e0f6af";

Bytes kept(const std::string& name) {
  return script::read_kept(std::string(SYNOD_SOURCE_DIR) + "/testdata/3.8/" + name + ".hex");
}

// The tree as of the snapshot with all that the logs have behind it.
Result<znode::State> since(std::int64_t snapshot) {
  DataTree tree;
  SYNOD_TRY(tree.load(kept("snapshot." + std::to_string(snapshot)), Zxid(snapshot)));
  for (const char* log : {"log.1", "log.4", "log.7", "log.b"}) {
    SYNOD_TRY(tree.replay(kept(log)));
  }
  EXPECT_TRUE(tree.has_digest());
  return tree.state();
}

TEST(ZkData, any_snapshot_and_the_logs_behind_it_give_the_same_state) {
  const auto whole = since(0);
  ASSERT_TRUE(whole) << whole.error().message;
  EXPECT_EQ(whole->check(), "");
  for (const std::int64_t snapshot : {2, 5, 9}) {
    const auto same = since(snapshot);
    ASSERT_TRUE(same) << same.error().message;
    EXPECT_EQ(same->digest(), whole->digest()) << snapshot;
    EXPECT_EQ(same->last_zxid(), whole->last_zxid());
  }
}

TEST(ZkData, nodes_and_sessions_are_as_their_clients_left_them) {
  const auto state = since(5);
  ASSERT_TRUE(state) << state.error().message;
  const znode::Node* node = state->tree().find("/a");
  ASSERT_NE(node, nullptr);
  EXPECT_EQ(node->data(), "new");
  EXPECT_EQ(node->version, 1);
  EXPECT_EQ(node->cversion(), 2);  // one of its two children is gone
  ASSERT_NE(state->tree().find("/e"), nullptr);
  EXPECT_EQ(state->tree().find("/e")->owner, client);
  EXPECT_EQ(state->tree().find("/t")->data(), "2");
  EXPECT_NE(state->tree().find("/q-0000000002"), nullptr);
  EXPECT_EQ(state->tree().find("/a/b"), nullptr);
  EXPECT_EQ(state->tree().find("/gone"), nullptr);  // with its session
  ASSERT_EQ(state->sessions().size(), 1U);
  const auto& [id, session] = *state->sessions().begin();
  EXPECT_EQ(id, SessionId(client));
  EXPECT_EQ(to_hex(session.password), clients_password);
  EXPECT_EQ(session.timeout_ms, 30'000);
}

// Each server has another /zookeeper/config; mirrors of several must make the same state all the
// same.
TEST(ZkData, what_a_server_has_for_itself_is_in_no_state) {
  DataTree tree;
  tree.begin();
  znode::State whole = tree.state().value();
  Bytes file;
  SnapshotWriter out([&file](ByteView piece) {
    file += piece;
    return Status();
  });
  out.sessions({});
  const zkwire::AclList readers = {{zkwire::perm::read, {"world", "anyone"}}};
  out.access_lists({{1, &readers}});
  ASSERT_TRUE(out.node("/", "", -1, {}));
  ASSERT_TRUE(out.node("/zookeeper", "", -1, {}));
  const NodeNumbers own = {.mtime = 1'797'854'840'651, .version = -1, .aversion = -1};
  ASSERT_TRUE(out.node("/zookeeper/config", "server.1=h:1:2", 1, own));
  ASSERT_TRUE(out.node("/zookeeper/quota", "", -1, {}));
  ASSERT_TRUE(out.finish(Zxid(), std::nullopt));
  DataTree other;
  ASSERT_TRUE(other.load(file, Zxid()));
  EXPECT_EQ(other.state()->digest(), whole.digest());
}

TEST(ZkData, a_missing_log_is_found_by_the_digest) {
  DataTree tree;
  ASSERT_TRUE(tree.load(kept("snapshot.5"), Zxid(5)));
  ASSERT_TRUE(tree.replay(kept("log.b")));
  EXPECT_EQ(tree.state().error().code, ErrorCode::corrupt);
}

// Plain `create` with the flags of a container, alone and among other writes that did not wait for
// it: ZooKeeper tells another digest than its own tree has, and goes on with that for a while.
TEST(ZkData, a_digest_that_zookeeper_itself_has_wrong_is_understood) {
  DataTree tree;
  tree.begin();
  ASSERT_TRUE(tree.replay(kept("containers")));
  EXPECT_TRUE(tree.has_digest());
  EXPECT_TRUE(tree.agrees());
  const auto state = tree.state();
  ASSERT_TRUE(state) << state.error().message;
  EXPECT_EQ(state->tree().find("/c")->owner, 0);
}

TEST(DigestCheck, what_the_sum_is_off_by_is_carried_for_a_while) {
  constexpr std::uint64_t digest = 1000;
  const auto none = [] { return std::vector<std::uint64_t>(); };
  DigestCheck check;
  EXPECT_TRUE(check.take(digest, digest, none));
  EXPECT_FALSE(check.take(digest + 7, digest, none));
  EXPECT_TRUE(check.take(digest + 7, digest, [] { return std::vector<std::uint64_t>{5, 7}; }));
  EXPECT_TRUE(check.take(digest + 7, digest, none)) << "not applied yet";
  EXPECT_TRUE(check.take(digest + 7 - 4, digest, [] { return std::vector<std::uint64_t>{-4UL}; }));
  EXPECT_TRUE(check.take(digest - 4, digest, none)) << "the first is applied";
  EXPECT_FALSE(check.take(digest + 7 - 4, digest, none)) << "and does not come back";
  EXPECT_TRUE(check.take(digest, digest, none));
  EXPECT_FALSE(check.take(digest - 4, digest, none));
  EXPECT_TRUE(check.take(digest + 3, digest, [] {
    return std::vector<std::uint64_t>{1, 2};
  })) << "of a multi";
}

TEST(ZkData, damage_is_an_error_wherever_it_is) {
  const Bytes snapshot = kept("snapshot.9");
  for (std::size_t i = 0; i < snapshot.size(); ++i) {
    Bytes flipped = snapshot;
    flipped[i] = static_cast<char>(flipped[i] ^ 0x10);
    DataTree tree;
    EXPECT_FALSE(tree.load(flipped, Zxid(9))) << "byte " << i;
  }
  const Bytes log = kept("log.7");
  for (std::size_t size = 0; size < log.size(); ++size) {
    DataTree tree;
    ASSERT_TRUE(tree.load(kept("snapshot.5"), Zxid(5)));
    const Status cut =
        tree.replay(ByteView(log).substr(0, size));  // ends with its last whole entry
    EXPECT_TRUE(cut || size < 16) << size;
    Bytes flipped = log;
    flipped[size] = static_cast<char>(flipped[size] ^ 0x10);
    DataTree other;
    ASSERT_TRUE(other.load(kept("snapshot.5"), Zxid(5)));
    static_cast<void>(other.replay(flipped) && other.state());  // it comes to an end
  }
}

TEST(ZkData, a_tree_without_transactions_is_that_of_a_new_server) {
  DataTree tree;
  tree.begin();
  for (const char* log : {"log.1", "log.4", "log.7", "log.b"}) {
    ASSERT_TRUE(tree.replay(kept(log)));
    EXPECT_TRUE(tree.agrees()) << log;
  }
  EXPECT_EQ(tree.state()->digest(), since(0)->digest());
}

}  // namespace
}  // namespace synod::zkdata
