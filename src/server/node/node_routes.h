// /synod/v1/nodes and /synod/v1/drains of the leading master.
//
// Source   docs/formats/node-records.md.
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include "orchestration/master/model/options.h"
#include "platform/ports/network.h"

namespace synod::cli {

// With TLS also the cluster's CA. Precondition: the options have their final `zk` and `tls`.
void add_node_controller(ports::Network& network, master::Options* options);

}  // namespace synod::cli
