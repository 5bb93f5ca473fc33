// How a node's public WireGuard key reaches the other nodes.
//
// Purity  Pure.
#pragma once

#include <string>

namespace synod::names::core {

// An attribute of each agent that has the overlay: its key in base64url.
inline constexpr char tunnel_key_attribute[] = "tunnel_key";

// The label of the agent's row in the table that repeats it.
inline std::string tunnel_key_label(const std::string& agent_id) { return agent_id + "/key"; }

// Unreachable agents have no such row, but their tasks and ingresses may still run. This row has a
// label for each, by its id: "ADDRESS KEY".
inline constexpr char unreachable_keys_row[] = "@tunnel/unreachable";

}  // namespace synod::names::core
