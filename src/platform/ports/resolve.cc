#include "platform/ports/resolve.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace synod::ports {
namespace {

constexpr Duration retry_interval = Duration::millis(500);

void ask(Network& network, Lane& lane, const HostPort& endpoint, Instant until, bool told,
         Network::Resolved done) {
  network.resolve(
      lane, endpoint,
      [&network, &lane, endpoint, until, told, done = std::move(done)](auto&& addresses) mutable {
        if (addresses || lane.now() >= until) {
          done(std::forward<decltype(addresses)>(addresses));
          return;
        }
        if (!told) {
          lane.log().warning("network", "cannot resolve the local address: {}; retrying",
                             addresses.error().message);
        }
        lane.after(retry_interval,
                   [&network, &lane, endpoint, until, done = std::move(done)]() mutable {
                     ask(network, lane, endpoint, until, true, std::move(done));
                   });
      });
}

}  // namespace

void resolve_own(Network& network, Lane& lane, const HostPort& endpoint, Duration patience,
                 Network::Resolved done) {
  ask(network, lane, endpoint, lane.now() + patience, false, std::move(done));
}

Address with_ipv6(const Network& network, const Address& at) {
  const std::vector<Address> own = network.local_addresses();
  const bool any = std::any_of(own.begin(), own.end(),
                               [](const Address& address) { return address.host.contains(':'); });
  return at.host == "0.0.0.0" && any ? Address{"::", at.port} : at;
}

}  // namespace synod::ports
