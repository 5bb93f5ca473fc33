// What the firewall of this network namespace means for DNAT rules, read from nftables. Synod's own
// tables do not count.
#pragma once

#include <string>

#include "platform/base/result.h"

namespace synod::machine {

struct Firewall {
  // It has rules or a policy for incoming packets, which a DNAT rule would lead past them.
  bool filters_input = false;
  // A table that drops all forwarded connections from outside by a rule, or that drops by default
  // and has no rule with `ct status`; "": none.
  // iptables' chain FORWARD is never that: the agent opens it.
  std::string closed_table;
};

Result<Firewall> read_firewall();

}  // namespace synod::machine
