// The agent of a managed node probes other nodes for the leading master.
#pragma once

#include "orchestration/agent/model/options.h"
#include "platform/ports/network.h"

namespace synod::cli {

// Adds to options->also_serves.
void add_probe_route(ports::Network& network, agent::Options* options);

}  // namespace synod::cli
