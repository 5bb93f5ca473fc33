// The record of each node, and the allocation of container subnets.
//
// Invariants  I1 No two records have the same subnet.
//             I2 A node keeps the subnet that its agent uses, unless another record has it.
// Purity      Functions of their arguments.
#pragma once

#include <string>
#include <vector>

#include "orchestration/controllers/nodes/core/decide.h"
#include "orchestration/controllers/nodes/stored_nodes.h"
#include "platform/base/result.h"

namespace synod::nodes {

struct SeenAgent {
  std::string host;
  Machine says;               // without an id; its subnet is empty if it follows from the address
  bool is_connected = false;  // otherwise the rest may be outdated or missing
};

// Brings the records up to date. Returns the hosts whose agents use another node's subnet.
std::vector<std::string> track_machines(StoredNodes& stored, const std::vector<SeenAgent>& agents,
                                        Instant now, Timers& timers);
// For a machine that joins. False: no subnet is free.
bool add_machine(StoredNodes& stored, const std::string& host);
// Allocates all subnets anew. An empty range is no overlay. An error changes nothing.
Status change_overlay(StoredNodes& stored, const std::string& range);
// For --container_subnet; empty if the node needs no such flag.
std::string assigned_subnet(const StoredNodes& stored, const std::string& host);

// Those that a name, an address or an id may mean.
std::vector<std::string> hosts_called(const Records& records, const std::string& which);
std::string name_of_host(const Records& records, const std::string& host);

}  // namespace synod::nodes
