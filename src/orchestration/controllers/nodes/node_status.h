// What the node controller tells people about the control plane and its operations.
//
// Source  docs/formats/node-records.md.
#pragma once

#include <string>

#include "orchestration/controllers/nodes/node_controller.h"
#include "platform/json/value.h"

namespace synod::nodes {

// GET /synod/v1/nodes.
json::Value nodes_document(const Controller& controller, const NodeRound& round);

// Empty unless the control plane has less redundancy than it once had.
std::string control_plane_problem(const Controller& controller, const NodeRound& round);
// Empty unless two nodes use the same container subnet.
std::string subnet_problem(const NodeRound& round);
std::vector<operations::Summary> summaries_of(const Controller& controller, const NodeRound& round);

}  // namespace synod::nodes
