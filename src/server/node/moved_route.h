// How the only control plane node tells the others its new address (`cluster recover --ip`).
//
// Source  docs/formats/node-records.md.
#pragma once

#include <string>

#include "orchestration/agent/model/options.h"
#include "platform/ports/processes.h"

namespace synod::cli {

inline constexpr char moved_route[] = "/synod/v1/node/moved";

// Adds to options->also_serves.
void add_moved_route(ports::Processes& processes, const std::string& node_file,
                     agent::Options* options);

}  // namespace synod::cli
