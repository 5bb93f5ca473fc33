// A revision of thousands of events, applied a key in each turn, and what clients see meanwhile.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "coordination/coordinator/etcd/grpc_server_test.h"
#include "coordination/keyspace/store.h"
#include "coordination/zkclient/client.h"

namespace synod::coordinator::etcd {
namespace {

class LargeRevision : public EtcdGrpc {
 protected:
  static constexpr int key_count = 6000;

  LargeRevision() : EtcdGrpc("clientPort=2181\n", true) {
    for (int first = 0; first < key_count; first += 100) {
      Writer txn;
      for (int i = first; i < first + 100; ++i) {
        const Bytes put = Writer().bytes(1, key(i)).bytes(2, Bytes(500, 'v')).take();
        txn.sized(2, Writer().sized(2, put).take());
      }
      EXPECT_EQ(call("KV/Txn", txn.take()), "0");
    }
  }

  static Bytes key(int number) { return fmt::format("k{:04}", number); }
  static Writer all_keys() { return std::move(Writer().bytes(1, "k").bytes(2, "l")); }
  const keyspace::Store& store() const { return *server->program<Node>()->shared().state.keys(); }

  std::int32_t begin_delete() {
    const std::int32_t id = begin("KV/DeleteRange", all_keys().take(), true);
    EXPECT_TRUE(until([&] { return store().history().index().live() < key_count; }));
    return id;
  }
  std::int64_t count(bool serializable) {
    const Bytes range = all_keys().flag(7, serializable).flag(9, true).take();
    const Bytes answer = next(begin("KV/Range", range, true));
    return Message::parse(answer)->number(4);
  }
  std::int32_t watch(const Bytes& create) {
    const std::int32_t id = begin("Watch/Watch", Writer().sized(1, create).take(), false);
    const Bytes created = next(id);
    EXPECT_TRUE(Message::parse(created)->flag(3));
    return id;
  }
  // The keys of the events of the next response, with its fragments.
  std::vector<Bytes> next_keys(std::int32_t id) {
    std::vector<Bytes> keys;
    for (bool is_fragment = true; is_fragment;) {
      const Bytes bytes = next(id);
      const Message response = *Message::parse(bytes);
      response.each([&](const etcdwire::Field& field) {
        if (field.number == 11) {
          keys.push_back(Message::parse(field.bytes)->message(2)->bytes(1));
        }
      });
      is_fragment = response.flag(7);
    }
    return keys;
  }
  static std::vector<Bytes> keys_between(int first, int end) {
    std::vector<Bytes> keys;
    keys.reserve(static_cast<std::size_t>(end - first));
    for (int i = first; i < end; ++i) {
      keys.push_back(key(i));
    }
    return keys;
  }
};

TEST_F(LargeRevision, ZooKeeperClientsWriteWhileItIsApplied) {
  zkclient::Client* zookeeper = nullptr;
  sim::SimProcess& own = world.machines()[0]->start("zookeeper", [&](sim::SimProcess& p) {
    auto made = std::make_shared<zkclient::Client>(
        p.main_lane(), p.network(),
        zkclient::ClientOptions{.connect = zkclient::parse_connect_string("10.0.0.1:2181").value()},
        [](zkclient::State) {});
    zookeeper = made.get();
    return made;
  });
  ASSERT_TRUE(until(
      [&] { return zookeeper != nullptr && zookeeper->state() == zkclient::State::connected; }));
  begin_delete();
  bool is_written = false;
  own.main_lane().post([&] {
    zookeeper->create_path("/beside", [&](const auto& result) { is_written = result.has_value(); });
  });
  ASSERT_TRUE(until([&] { return is_written; }));
  EXPECT_TRUE(store().is_busy());
}

TEST_F(LargeRevision, ReadersSeeAllOfItOrNothingAndLaterWritesFollowIt) {
  const keyspace::Revision before = store().history().revision();
  begin_delete();
  EXPECT_EQ(count(true), key_count);
  const std::int32_t put = begin("KV/Put", Writer().bytes(1, "x").take(), true);
  EXPECT_TRUE(store().is_busy());
  EXPECT_EQ(count(false), 0);
  const Bytes answer = next(put);
  EXPECT_EQ(Message::parse(answer)->message(1)->number(3), before + 2);
}

TEST_F(LargeRevision, EachWatcherGetsItsPartOnceAndThenWhatFollows) {
  const keyspace::Revision deletion = store().history().revision() + 1;
  const auto part = [](int first, int end) {
    return std::move(Writer().bytes(1, key(first)).bytes(2, key(end)));
  };
  std::vector<std::pair<std::int32_t, std::vector<Bytes>>> watches = {
      {watch(all_keys().flag(6, true).take()), keys_between(0, key_count)},
      {watch(all_keys().flag(6, true).flag(8, true).take()), keys_between(0, key_count)},
      {watch(part(3000, key_count).take()), keys_between(3000, key_count)},
      {watch(part(5990, key_count).take()), keys_between(5990, key_count)}};
  const std::int32_t unconcerned = watch(all_keys().sized(5, "\x01").take());  // NODELETE
  next(begin_delete());
  watches.emplace_back(watch(part(5999, key_count).number(3, deletion).take()),
                       keys_between(5999, key_count));
  for (const auto& [id, expected] : watches) {
    EXPECT_EQ(next_keys(id), expected);
  }
  ASSERT_EQ(call("KV/Put", Writer().bytes(1, key(5999)).take()), "0");
  watches.emplace_back(unconcerned, std::vector<Bytes>());
  for (const auto& [id, expected] : watches) {
    EXPECT_EQ(next_keys(id), std::vector{key(5999)});
  }
}

TEST_F(LargeRevision, AWatcherThatReadsNothingKeepsNoHistoryFromBeingFreed) {
  const std::int32_t id = watch(all_keys().flag(6, true).take());
  process->pause();
  http::Http2Client* const slow = client;
  sim::SimProcess* const slow_process = process;
  start_client();
  next(begin_delete());
  world.run_for(Duration::seconds(1));
  ASSERT_EQ(call("KV/Put", Writer().bytes(1, "x").take()), "0");
  ASSERT_EQ(call("KV/Compact", Writer().number(1, store().history().revision()).take()), "0");
  EXPECT_TRUE(until([&] { return store().history().events() == 1; }));
  slow_process->resume();
  ASSERT_TRUE(until([&] { return slow->answers[id].is_over; }));
  EXPECT_EQ(slow->answers[id].trailers["grpc-status"], "14");
}

}  // namespace
}  // namespace synod::coordinator::etcd
