// A follower and a keeper against a leader that a test plays with a ZooKeeper's own words.
#include "coordination/mirror/follower.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "coordination/mirror/conversation.h"
#include "coordination/mirror/keeper.h"
#include "coordination/zkdata/quorum_packet.h"
#include "test/real/real.h"

namespace synod::mirror {
namespace {

// One connection, as the leader sees it.
struct Line final : ports::StreamHandler {
  void on_bytes(ByteView bytes) override {
    reader.feed(bytes);
    for (auto next = reader.next(); next && next->has_value(); next = reader.next()) {
      said.push_back(std::get<zkdata::Packet>(**next));
    }
  }
  void on_eof() override { stream->close(); }
  void on_closed(const Error&) override { ended = true; }

  // Behind which transaction it asks to go on; nothing: it did not say so yet.
  std::optional<Zxid> asked() const {
    for (const zkdata::Packet& packet : said) {
      if (packet.type == zkdata::PacketType::ack_epoch) {
        return packet.zxid;
      }
    }
    return std::nullopt;
  }

  std::unique_ptr<ports::Stream> stream;
  zkdata::PacketReader reader;
  std::vector<zkdata::Packet> said;
  bool ended = false;
};

class FollowerTest : public testing::Test {
 protected:
  FollowerTest() {
    real.on_lane([this] {
      listener = real.machine()
                     .network()
                     .listen(real.lane(), {"127.0.0.1", 0}, {},
                             [this](std::unique_ptr<ports::Stream> stream) {
                               lines.push_back(std::make_unique<Line>());
                               lines.back()->stream = std::move(stream);
                               lines.back()->stream->attach(real.lane(), *lines.back());
                               times.push_back(real.lane().now());
                               lines.back()->stream->write(Bytes(lines.size() == 1 ? first : next));
                               if (hangs_up) {
                                 lines.back()->stream->close();
                               }
                             })
                     .value();
      EXPECT_TRUE(store.open());
      keeper = std::make_unique<Keeper>(
          real.lane(), store, to<Taken>([this](const Taken& taken) { follower->on_taken(taken); }),
          to<Progress>([this](Progress p) { progress = std::move(p); }),
          ports::Sender<Error>(real.lane(), [](const Error& e) { ADD_FAILURE() << e.message; }));
      FollowerOptions options;
      options.id = 77;
      options.servers = {{"127.0.0.1", 1}, {"127.0.0.1", listener->address().port}};
      follower = std::make_unique<Follower>(
          real.lane(), real.machine().network(), options, store.held(),
          to<Heard>([this](Heard heard) { keeper->hear(std::move(heard)); }));
    });
  }
  ~FollowerTest() override {
    real.on_lane([this] {
      scope.reset();
      lines.clear();
      listener.reset();
      follower.reset();
      keeper.reset();
    });
  }

  // A message that is still queued when the test ends is dropped.
  template <typename T>
  ports::Sender<T> to(std::function<void(T)> handler) {
    return {real.lane(), scope.wrap(std::move(handler))};
  }

  bool reaches(Zxid zxid) {
    return real.eventually([&] { return progress.zxid == zxid && progress.joined; });
  }

  Bytes first = conversations()[0];
  Bytes next = conversations()[1];
  bool hangs_up = false;
  std::vector<Instant> times;  // at which connections came
  ports::Scope scope;          // outlives the Lane, which reads it
  test::Real real;
  test::TemporaryDirectory directory;
  Store store{real.machine().disk(), directory.path()};
  std::unique_ptr<ports::Listener> listener;
  std::vector<std::unique_ptr<Line>> lines;
  std::unique_ptr<Keeper> keeper;
  std::unique_ptr<Follower> follower;
  Progress progress;
};

TEST_F(FollowerTest, goes_on_behind_what_it_has_when_a_connection_ends) {
  ASSERT_TRUE(reaches(Zxid(0x100000005)));
  ASSERT_TRUE(real.eventually([&] { return lines.front()->asked().has_value(); }));
  real.on_lane([this] { lines.front()->stream->close(); });
  ASSERT_TRUE(reaches(Zxid(0x100000006)));
  ASSERT_TRUE(real.eventually([&] { return lines.back()->asked().has_value(); }));
  EXPECT_EQ(lines.front()->asked(), Zxid());
  EXPECT_EQ(lines.back()->asked(), Zxid(0x100000005));
}

TEST_F(FollowerTest, does_not_storm_a_leader_that_wants_none_of_it) {
  ASSERT_TRUE(reaches(Zxid(0x100000005)));
  next.clear();
  hangs_up = true;
  real.on_lane([this] { lines.front()->stream->close(); });
  ASSERT_TRUE(real.eventually([&] { return lines.size() == 3; }));
  EXPECT_GE(times[2] - times[1], Duration::millis(900));
}

TEST_F(FollowerTest, asks_for_a_whole_tree_when_something_was_not_told) {
  ASSERT_TRUE(reaches(Zxid(0x100000005)));
  next = first;
  real.on_lane([this] {
    lines.front()->stream->write(
        zkdata::encode({zkdata::PacketType::inform, Zxid(0x100000009), Bytes(32, '\0')}));
  });
  ASSERT_TRUE(
      real.eventually([&] { return lines.size() == 2 && lines.back()->asked().has_value(); }));
  EXPECT_EQ(lines.back()->asked(), Zxid());
  ASSERT_TRUE(reaches(Zxid(0x100000005)));
  EXPECT_TRUE(real.eventually([&] { return lines.front()->ended; }));
}

}  // namespace
}  // namespace synod::mirror
