// The IPv4 networks and hosts that this machine is known to talk to.
#pragma once

#include <string>
#include <vector>

#include "network/names/core/ip_range.h"

namespace synod::cli {

struct NetworkInUse {
  names::core::IpRange range;
  std::string description;  // "the name server 10.200.0.5"
};

// By its routes, gateways and name servers. Without default routes and ours.
std::vector<NetworkInUse> configured_networks();
// These, and the peers of its open connections.
std::vector<NetworkInUse> networks_in_use();

}  // namespace synod::cli
