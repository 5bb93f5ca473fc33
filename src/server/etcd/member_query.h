// Asks running members, at their peer ports, who the members are.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "coordination/coordinator/config/etcd_members.h"
#include "coordination/coordinator/peer/peer_tls.h"
#include "platform/machine/machine.h"
#include "platform/ports/scope.h"

namespace synod::cli {

struct MemberAnswer {
  bool has_connected = false;
  coordinator::EnsembleSettings settings;  // empty before the bootstrap
  std::string trouble = "no answer";
};

// Accepts and closes connections, so that others who ask can tell an empty member from a dead one.
// A port that cannot be opened is reported later, by the server.
class PeerPortHolder {
 public:
  PeerPortHolder(machine::Machine& machine, const ports::HostPort& at,
                 const coordinator::peer::PeerTls& tls);

 private:
  std::unique_ptr<ports::Listener> listener_;
  ports::Scope scope_;
};

// All at once, for `timeout` at most; an answer for each. nullopt: a signal came.
std::optional<std::vector<MemberAnswer>> query_members(machine::Machine& machine,
                                                       const std::vector<ports::HostPort>& peers,
                                                       const coordinator::peer::PeerTls& tls,
                                                       Duration timeout);

}  // namespace synod::cli
