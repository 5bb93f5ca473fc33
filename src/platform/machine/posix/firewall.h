// What the firewall of this network namespace means for DNAT rules, read from nftables. Synod's own
// tables do not count.
#pragma once

#include "platform/base/result.h"

namespace synod::machine {

struct Firewall {
  // It has rules or a policy for incoming packets, which a DNAT rule would lead past them.
  bool filters_input = false;
};

Result<Firewall> read_firewall();

}  // namespace synod::machine
