// One's own addresses. That behind a name may be known a little later than the process starts: of a
// pod or a container.
#pragma once

#include "platform/base/instant.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"

namespace synod::ports {

// Network::resolve, asked again twice a second for as long as `patience`; the log says once that it
// waits. Calls back once, on `lane`.
void resolve_own(Network& network, Lane& lane, const HostPort& endpoint, Duration patience,
                 Network::Resolved done);

// Where to listen for `at`: "0.0.0.0" is all addresses, as for ZooKeeper, those of IPv6 too if the
// machine has any.
Address with_ipv6(const Network& network, const Address& at);

}  // namespace synod::ports
