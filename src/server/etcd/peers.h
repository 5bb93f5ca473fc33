// The keys of zoo.cfg about the members of a cluster that is configured by etcd's flags.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coordination/coordinator/config/etcd_members.h"
#include "coordination/coordinator/peer/peer_tls.h"
#include "server/etcd/settings.h"

namespace synod::cli {

struct EtcdPeers {
  NodeId self{1};
  std::vector<coordinator::EtcdMember> members;  // empty: a server without a peer port
  std::vector<std::string> problems;             // why a single member has no peer port
  std::optional<ports::HostPort> listen;         // not set: at its own peer address
  std::string tls_keys;
};

// Members are numbered in the order of their names.
EtcdPeers initial_etcd_peers(EtcdSettings& settings);
std::string etcd_peer_keys(const EtcdPeers& peers);
// Fails if its files cannot be used.
Result<coordinator::peer::PeerTls> etcd_peer_tls(const EtcdPeers& peers);

}  // namespace synod::cli
