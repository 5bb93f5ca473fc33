// Enables the units of the ingress and of its address. They then need neither agent nor quorum.
//
// Source  docs/decisions/network.md.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "server/duties/node_duties.h"

namespace synod::cli {

std::unique_ptr<NodeDuty> make_node_ingress(const NodeDuty::Node& node);
// For a node that leaves its cluster.
std::vector<std::string> ingress_off_command();

}  // namespace synod::cli
