// Who may use the admin server's commands that change something or give everything away: those who
// hold every permission on the root. Where the tree holds the state of Synod's masters, whose root
// is open to all, only the super user: a snapshot contains what ACLs protect.
//
// Source  Apache ZooKeeper 3.10, org.apache.zookeeper.server.admin.AuthRequest and Commands.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "coordination/coordinator/edge/edge.h"
#include "platform/http/message.h"

namespace synod::coordinator {

struct AdminRefusal {
  int status = 0;  // of HTTP
  std::string why;
};

// By `Authorization: SCHEME [DATA]`, as `digest user:password`, or `ip` and `x509` alone. nullopt:
// the client may.
std::optional<AdminRefusal> refuse_admin(Edge& edge, const http::Request& request);
// The stricter check, for a tree that holds cluster state.
std::optional<AdminRefusal> refuse_unless_super(Edge& edge, const http::Request& request);

// Whether masters keep their state here, below whatever path. Walks the tree: not under the latch.
bool holds_cluster_state(const znode::Tree& tree);

}  // namespace synod::coordinator
