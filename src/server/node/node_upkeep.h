// What an agent does for its machine: it keeps the node's TLS file up to date, which all servers
// there reload, follows its role, and serves /synod/v1/node for `synod doctor`.
//
// Source   docs/formats/cluster-ca.md.
// Threads  Made and destroyed on the main thread. The renewal has a Lane of its own.
#pragma once

#include <memory>
#include <string>

#include "orchestration/agent/model/options.h"
#include "platform/machine/machine.h"
#include "server/node/role_follower.h"

namespace synod::cli {

class NodeUpkeep {
 public:
  // Adds its route to options->also_serves. `node_file`: empty if the node has no role to follow.
  NodeUpkeep(machine::Machine& machine, agent::Options* options, const std::string& node_file);
  ~NodeUpkeep();
  NodeUpkeep(const NodeUpkeep&) = delete;
  NodeUpkeep& operator=(const NodeUpkeep&) = delete;

 private:
  class Renewal;

  machine::Machine& machine_;
  ports::Lane* lane_ = nullptr;  // nullptr without TLS
  std::unique_ptr<RoleFollower> role_;
  std::unique_ptr<Renewal> renewal_;
};

}  // namespace synod::cli
