// The agent's part in `synod cluster secure`: it keeps `synod secure-node` running while a
// conversion is under way, and serves that program's report.
//
// Source  docs/formats/securing.md.
#pragma once

#include <string>

#include "orchestration/agent/model/options.h"
#include "platform/json/value.h"
#include "platform/machine/machine.h"
#include "server/node/node_file.h"

namespace synod::cli {

inline constexpr char securing_route[] = "/synod/v1/node/secure";

// For root alone: it holds the new private key.
std::string securing_file(const NodePaths& paths);
// Null if there is none.
json::Value read_securing_file(const NodePaths& paths);

// Does nothing unless `synod join` has set up this agent.
void follow_securing(machine::Machine& machine, const std::string& overlay,
                     agent::Options* options);

}  // namespace synod::cli
