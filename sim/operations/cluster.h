// Five machines of a managed cluster: three hold the control plane, two are spares.
//
// The model of a node's agent reports to the masters that it can reach, and starts or stops the
// node's servers as the leader's last round says. There are no certificates.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "coordination/coordinator/node.h"
#include "orchestration/controllers/nodes/node_controller.h"
#include "sim/machine.h"

namespace synod::sim::stored_operations {

class Cluster {
 public:
  struct Node {
    SimMachine* machine = nullptr;
    std::uint32_t number = 0;  // of the coordinator that it should run; 0: none
    std::uint32_t started = 0;
    std::string servers = {};  // for its zoo.cfg
    bool is_removed = false;
    Instant down_until = {};

    std::string zone() const { return {"cab"[machine->name().back() % 3]}; }
  };

  Cluster(World& world, PlantedBug planted);

  std::vector<Node>& nodes() { return nodes_; }
  SimMachine& clients() const { return *clients_; }
  std::vector<ports::Address> addresses(std::uint16_t port) const;
  std::vector<SimProcess*> processes(const std::string& name) const;  // that live

  // The coordinator that has applied most; nullptr if it is behind what has been seen before.
  const coordinator::Node* newest();
  // Of newest(); nullptr if there is none.
  const znode::Node* find(const std::string& path);
  std::string read(const std::string& path);
  // From ten minutes, for which no run lasts. Voters then move for the sake of zones.
  void shorten_replacement() { replace_after_ = Duration::seconds(10); }

 private:
  void supervise();
  void start(Node& node, const std::string& role);
  void follow_roles(const SimProcess& master, ports::Lane& lane, nodes::Controller& controller);

  World& world_;
  const PlantedBug planted_;
  std::vector<Node> nodes_;
  SimMachine* clients_ = nullptr;
  Zxid seen_;
  Duration replace_after_ = nodes::Records().replace_after;
};

}  // namespace synod::sim::stored_operations
