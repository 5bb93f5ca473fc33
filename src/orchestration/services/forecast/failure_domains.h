// What fails together: the servers of one machine, and the machines of one zone.
//
// Servers on loopback are those of a local cluster, where each stands for a machine of its own.
//
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orchestration/services/forecast/loss_forecast.h"

namespace synod::services::forecast {

struct Server {
  enum class Role : std::uint8_t { agent, voter, master, scheduler };

  Role role = Role::agent;
  std::string name;
  std::string host;  // of its address
  bool is_up = true;
  std::string agent_id = {};
  std::string hostname = {};  // of an agent

  friend bool operator==(const Server&, const Server&) = default;
};

// Servers of the control plane that are up.
struct ControlPlane {
  std::uint32_t voters = 0;
  std::uint32_t masters = 0;
  std::uint32_t schedulers = 0;
};

struct FailureDomain {
  std::string name;
  bool is_zone = false;
  std::set<std::string> aliases = {};
  AgentIds agents = {};
  ControlPlane servers = {};
};

struct Topology {
  std::vector<FailureDomain> nodes;  // by name
  std::vector<FailureDomain> zones;
  ControlPlane up;
  std::uint32_t voters = 0;  // up or not

  // A node by any of its names, else a zone; null if there is none.
  const FailureDomain* find(const std::string& name) const;
  ControlPlane left_without(const FailureDomain& domain) const;
  bool has_quorum(const ControlPlane& left) const { return 2 * left.voters > voters; }
  // Whether anything could be rescheduled after that loss.
  bool works_without(const FailureDomain& domain) const;
};

// A machine is in the zone of its agent.
Topology topology_of(const std::vector<Server>& servers, const Snapshot& snapshot);

}  // namespace synod::services::forecast
