// What clients cost coordinators that have no leader.
#include "test/simulated/coordination.h"

namespace synod::election {
namespace {

// The longest and the mean time between a client's connections to a server that closes them all,
// in the second half minute.
struct Pauses {
  Duration longest;
  Duration mean;
};

Pauses pauses_in_outage(Duration timeout) {
  constexpr std::uint16_t port = 2182;
  constexpr Duration period = Duration::seconds(30);
  test::Coordination service;
  std::vector<Instant> connections;
  std::unique_ptr<ports::Listener> listener;
  std::unique_ptr<zkclient::Client> client;
  service.on_lane([&] {
    listener = service.network()
                   .listen(service.lane(), {"10.0.0.2", port}, {},
                           [&](const std::unique_ptr<ports::Stream>& /*closed*/) {
                             connections.push_back(service.world().now());
                           })
                   .value();
    zkclient::ClientOptions options;
    options.connect.servers.push_back({"10.0.0.2", port});
    options.session_timeout = timeout;
    client = std::make_unique<zkclient::Client>(service.lane(), service.network(), options,
                                                [](zkclient::State) {});
  });
  service.world().run_for(period);
  connections.clear();
  service.world().run_for(period);
  service.on_lane([&] {
    client.reset();
    listener.reset();
  });
  Pauses pauses{.longest = {}, .mean = period / std::max<std::int64_t>(std::ssize(connections), 1)};
  for (std::size_t i = 1; i < connections.size(); ++i) {
    pauses.longest = std::max(pauses.longest, connections[i] - connections[i - 1]);
  }
  return pauses;
}

TEST(CoordinatorOutage, a_client_with_a_long_session_returns_seldom) {
  const Pauses pauses = pauses_in_outage(Duration::seconds(30));
  EXPECT_GT(pauses.mean.millis(), 1'800);
  EXPECT_LT(pauses.longest.millis(), 4'000);
}

TEST(CoordinatorOutage, a_client_with_a_short_session_still_returns_in_time) {
  const Pauses pauses = pauses_in_outage(Duration::millis(1'200));
  EXPECT_LT(pauses.mean.millis(), 600);
  EXPECT_LT(pauses.longest.millis(), 600);
}

}  // namespace
}  // namespace synod::election
