#include "platform/machine/handover.h"

#include <gtest/gtest.h>

#include <vector>

#include "platform/machine/datagrams.h"
#include "test/real/real.h"

namespace synod::machine {
namespace {

// One process of several that follow each other, here on a Lane of its own.
struct Generation {
  Generation(test::Real& on, const std::string& path)
      : real(on), lane(on.machine().start_lane("generation")) {
    run([&] { handover = std::make_unique<Handover>(lane, real.machine().network(), path); });
  }
  ~Generation() {
    run([this] {
      listeners.clear();
      udp.reset();
      handover.reset();
    });
  }
  void run(const std::function<void()>& act) {
    real.machine().call(lane, [&act] { act(); });
  }
  void listen(const std::vector<ports::Address>& addresses) {
    for (const ports::Address& at : addresses) {
      listeners.push_back(
          handover->listen(lane, at, {}, [this](auto) { count(accepted); }).value());
    }
    udp = handover->open(lane, addresses[0], [this](const auto&, ByteView) { count(received); })
              .value();
  }
  // The counters belong to the test's Lane.
  void count(int& counter) {
    real.lane().post([&counter] { ++counter; });
  }
  void take_over() {
    EXPECT_TRUE(handover->take_over([this] { count(replaced); }));
  }

  test::Real& real;
  ports::Lane& lane;
  std::unique_ptr<Handover> handover;
  std::vector<std::unique_ptr<ports::Listener>> listeners;
  std::unique_ptr<ports::Datagrams> udp;
  int accepted = 0;
  int received = 0;
  int replaced = 0;
};

TEST(Handover, SocketsPassToASuccessorButNotToOneThatGivesUp) {
  test::Real real;
  const test::TemporaryDirectory folder;
  const std::string path = folder.path() + "/handover";
  const auto datagrams = make_datagram_network();
  std::unique_ptr<ports::Listener> reservation;
  std::unique_ptr<ports::Datagrams> client;
  std::unique_ptr<ports::Dial> dial;
  std::vector<ports::Address> addresses;
  int replies = 0;
  real.on_lane([&] {
    reservation =
        real.machine().network().listen(real.lane(), {"127.0.0.1", 0}, {}, [](auto) {}).value();
    client =
        datagrams->open(real.lane(), {"127.0.0.1", 0}, [&](const auto&, ByteView) { ++replies; })
            .value();
    for (int i = 0; i < 260; ++i) {  // more than one message holds
      addresses.push_back({"127.94." + std::to_string(i / 200) + "." + std::to_string(1 + i % 200),
                           reservation->address().port});
    }
  });
  Generation first(real, path);
  first.run([&] {
    EXPECT_FALSE(first.handover->inherit().value());
    first.listen(addresses);
    first.take_over();
  });
  {
    Generation quitter(real, path);
    quitter.run([&] { EXPECT_TRUE(quitter.handover->inherit().value()); });
  }
  Generation second(real, path);
  second.run([&] {
    EXPECT_TRUE(second.handover->inherit().value());
    second.listen(addresses);
  });
  real.on_lane([&] { EXPECT_EQ(first.replaced, 0); });
  second.run([&] { second.take_over(); });
  EXPECT_TRUE(real.eventually([&] { return first.replaced == 1; }));
  real.on_lane([&] {
    dial = real.machine().network().dial(real.lane(), addresses.back(), {}, [](const auto&) {});
    client->send(addresses[0], "query");
  });
  first.run([&] { first.udp->send(client->address(), "late reply"); });
  EXPECT_TRUE(real.eventually([&] { return second.accepted + second.received + replies == 3; }));
  real.on_lane([&] {
    EXPECT_EQ(first.accepted + first.received, 0);
    dial.reset();
    client.reset();
    reservation.reset();
  });
}

}  // namespace
}  // namespace synod::machine
