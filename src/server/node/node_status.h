// What the node controller tells people about the control plane and its operations.
//
// Source  docs/formats/node-records.md.
#pragma once

#include <string>

#include "platform/json/value.h"
#include "server/node/node_controller.h"

namespace synod::cli {

// GET /synod/v1/nodes.
json::Value nodes_document(const NodeController& controller, const NodeRound& round);

// Empty unless the control plane has less redundancy than it once had.
std::string control_plane_problem(const NodeController& controller, const NodeRound& round);

}  // namespace synod::cli
