// Asks running members, at their peer ports, who the members are.
#pragma once

#include <vector>

#include "coordination/coordinator/config/etcd_members.h"
#include "coordination/coordinator/peer/peer_tls.h"
#include "platform/machine/machine.h"

namespace synod::cli {

struct MemberAnswer {
  enum class Kind {
    silent,
    refused,    // nobody listens there
    connected,  // `settings` stay empty at release 0.5.0, and before a cluster is bootstrapped
  };
  Kind kind = Kind::silent;
  coordinator::EnsembleSettings settings;
  std::string trouble = "no answer";
};

// All at once, for a few seconds at most; an answer for each. nullopt: a signal came.
std::optional<std::vector<MemberAnswer>> query_members(machine::Machine& machine,
                                                       const std::vector<ports::HostPort>& peers,
                                                       const coordinator::peer::PeerTls& tls);

}  // namespace synod::cli
