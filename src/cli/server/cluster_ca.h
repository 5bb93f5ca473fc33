// /synod/v1/tls of the leading master: it renews node certificates, passes on which CAs are trusted
// and which names are revoked, and knows when each node's certificate expires.
//
// Source   docs/formats/cluster-ca.md.
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include "orchestration/master/model/options.h"
#include "platform/ports/network.h"

namespace synod::cli {

// Precondition: the options have their final `zk` and `tls`.
void add_cluster_ca(ports::Network& network, master::Options* options);

}  // namespace synod::cli
