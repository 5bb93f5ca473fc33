#include "orchestration/master/views/coordinators.h"

#include <gtest/gtest.h>

#include <list>

#include "test/real/real.h"

namespace synod::master {
namespace {

class SlowCoordinator final : public ports::StreamHandler {
 public:
  SlowCoordinator(ports::Lane& lane, std::unique_ptr<ports::Stream> stream, Duration delay)
      : stream_(std::move(stream)) {
    stream_->attach(lane, *this);
    lane.after(delay, scope_.wrap([this] {
      stream_->write("zk_server_state\tleader\n");
      stream_->shutdown_write();
    }));
  }
  void on_bytes(ByteView) override {}
  void on_eof() override {}
  void on_closed(const Error&) override {}

 private:
  std::unique_ptr<ports::Stream> stream_;
  ports::Scope scope_;
};

TEST(Coordinators, a_quorum_that_answers_slowly_is_one) {
  test::Real real;
  std::list<SlowCoordinator> connections;
  std::unique_ptr<ports::Listener> listener;
  std::unique_ptr<Coordinators> coordinators;
  bool has_looked = false;
  real.on_lane([&] {
    ports::Network& network = real.machine().network();
    listener = *network.listen(
        real.lane(), {"127.0.0.1", 0}, {}, [&](std::unique_ptr<ports::Stream> stream) {
          connections.emplace_back(real.lane(), std::move(stream), Duration::millis(900));
        });
    coordinators = std::make_unique<Coordinators>(
        real.lane(), network,
        *zkclient::parse_connect_string("zk://" + to_string(listener->address()) + "/mesos"));
    coordinators->look(Duration(), [&] { has_looked = true; });
  });
  EXPECT_TRUE(real.eventually([&] { return has_looked; }));
  real.on_lane([&] {
    EXPECT_EQ(coordinators->last().at(0).state, "leader");
    coordinators.reset();
    listener.reset();
    connections.clear();
  });
}

}  // namespace
}  // namespace synod::master
