// The leading master tells a node whose certificate fails the TLS handshake why, and renews one
// that has only expired.
//
// Source   docs/formats/cluster-ca.md.
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <string>

#include "orchestration/controllers/nodes/node_controller.h"
#include "server/node/cluster_ca.h"

namespace synod::cli {

void add_standing_route(const master::ExtensionHost& host, const nodes::Controller& controller,
                        MachineCa& ca, const std::string& login);

}  // namespace synod::cli
