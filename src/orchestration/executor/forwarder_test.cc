#include "orchestration/executor/forwarder.h"

#include <memory>
#include <string>

#include "test/real/real.h"

namespace synod::executor {
namespace {

struct TestEnd final : ports::StreamHandler {
  void on_bytes(ByteView bytes) override { heard.append(bytes); }
  void on_eof() override { eof = true; }
  void on_closed(const Error&) override { closed = true; }
  std::unique_ptr<ports::Stream> stream;
  Bytes heard;
  bool eof = false;
  bool closed = false;
};

class ForwarderTest : public testing::Test {
 protected:
  ForwarderTest() {
    real.on_lane([this] {
      forwarder = std::make_unique<Forwarder>(real.lane(), network());
      auto listening = network().listen(real.lane(), {"127.0.0.1", 0}, {},
                                        [this](std::unique_ptr<ports::Stream> stream) {
                                          server.stream = std::move(stream);
                                          server.stream->attach(real.lane(), server);
                                        });
      listener = std::move(listening).value();
      EXPECT_TRUE(forwarder->forward({"127.0.0.1", 0}, listener->address()));
    });
  }

  ~ForwarderTest() override {
    real.on_lane([this] {
      client.stream.reset();
      server.stream.reset();
      dial.reset();
      listener.reset();
      forwarder.reset();
    });
  }

  ports::Network& network() { return real.machine().network(); }

  void connect() {
    real.on_lane([this] {
      dial = network().dial(real.lane(), forwarder->listening().front(), {},
                            [this](Result<std::unique_ptr<ports::Stream>> stream) {
                              ASSERT_TRUE(stream);
                              client.stream = std::move(stream).value();
                              client.stream->attach(real.lane(), client);
                            });
    });
    ASSERT_TRUE(real.eventually([this] { return client.stream != nullptr; }));
  }

  test::Real real;
  std::unique_ptr<Forwarder> forwarder;
  std::unique_ptr<ports::Listener> listener;
  std::unique_ptr<ports::Dial> dial;
  TestEnd client;
  TestEnd server;
};

TEST_F(ForwarderTest, both_ways_to_the_last_byte) {
  connect();
  const Bytes question(5 << 20, 'q');
  const Bytes answer(7 << 20, 'a');
  real.on_lane([&] {
    client.stream->write(question);
    client.stream->shutdown_write();  // half of a connection may end first
  });
  ASSERT_TRUE(real.eventually([&] { return server.eof; }));
  real.on_lane([&] {
    EXPECT_EQ(server.heard, question);
    server.stream->write(answer);
    server.stream->shutdown_write();
  });
  ASSERT_TRUE(real.eventually([&] { return client.closed && server.closed; }));
  EXPECT_EQ(client.heard, answer);
}

TEST_F(ForwarderTest, a_slow_reader_is_waited_for) {
  connect();
  ASSERT_TRUE(real.eventually([this] { return server.stream != nullptr; }));
  real.on_lane([this] {
    server.stream->pause_reading();
    client.stream->write(Bytes(64 << 20, 'x'));
  });
  // What kernels and the forwarder hold is far from all.
  std::size_t left = 0;
  EXPECT_TRUE(real.eventually([&] {
    const std::size_t before = std::exchange(left, client.stream->buffered());
    return left != 0 && left == before;
  }));
  EXPECT_GT(left, std::size_t{16} << 20);
  real.on_lane([this] { server.stream->resume_reading(); });
  EXPECT_TRUE(real.eventually([this] { return server.heard.size() == std::size_t{64} << 20; }));
}

TEST_F(ForwarderTest, a_side_that_goes_takes_the_other_along) {
  connect();
  ASSERT_TRUE(real.eventually([this] { return server.stream != nullptr; }));
  real.on_lane([this] { client.stream.reset(); });
  EXPECT_TRUE(real.eventually([this] { return server.eof || server.closed; }));
}

TEST_F(ForwarderTest, where_nobody_listens_the_client_hears_so) {
  real.on_lane([this] { listener.reset(); });
  connect();
  EXPECT_TRUE(real.eventually([this] { return client.eof || client.closed; }));
}

TEST_F(ForwarderTest, a_port_that_is_taken_is_an_error) {
  real.on_lane([this] { EXPECT_FALSE(forwarder->forward(listener->address(), {"127.0.0.1", 1})); });
}

}  // namespace
}  // namespace synod::executor
