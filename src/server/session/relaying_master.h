// The master through which a command reaches agents.
#pragma once

#include <string>

#include "platform/ports/socket_path.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {

// Who has named a master's socket has no credentials for the leader's port.
inline std::string relaying_master(const Target& target, const ClusterView& view) {
  return !target.masters.empty() && ports::is_socket_path(target.masters.front())
             ? target.masters.front()
             : view.master_leader();
}

}  // namespace synod::cli
