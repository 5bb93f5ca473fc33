// The kernel's table of tracked IPv4 flows, in this network namespace.
//
// Source   linux/netfilter/nfnetlink_conntrack.h.
#pragma once

#include <functional>

#include "platform/base/result.h"
#include "platform/ports/address.h"

namespace synod::machine {

struct TrackedFlow {
  bool is_udp = false;       // else TCP
  ports::Address dialed;     // as its client sees it
  ports::Address served_at;  // after NAT
};

// The next packet of a forgotten flow passes the NAT rules anew. Reads the whole table.
Status forget_flows(const std::function<bool(const TrackedFlow&)>& is_stale);

}  // namespace synod::machine
