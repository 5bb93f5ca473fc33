// The preflight's check that the other nodes' firewalls admit the tunnel.
#pragma once

#include "server/session/session.h"

namespace synod::cli {

// False: it has printed which node blocks which port. True if this node has no overlay, or has the
// tunnel already.
bool tunnel_ports_are_open(Session& session);

}  // namespace synod::cli
