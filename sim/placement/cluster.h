// The machines of a run, and the program of the apps, which records its runs in the history.
//
// The coordinator, the master and the two schedulers have machines of their own that stay up:
// sim/resources covers their faults, and one coordinator makes minutes of simulated time cheap.
#pragma once

#include <string>
#include <vector>

#include "platform/base/planted.h"
#include "sim/machine.h"
#include "sim/placement/history.h"
#include "sim/world.h"

namespace synod::sim::placement {

class Cluster {
 public:
  // A silent agent is given up after this.
  static constexpr Duration agent_patience = Duration::seconds(4);

  // Starts the nodes that are up.
  Cluster(World& world, History& history, PlantedBug planted);

  SimMachine& clients() const { return *clients_; }
  std::vector<ports::Address> schedulers() const;
  ports::Address master() const { return {control_[0]->address(), 5050}; }
  SimMachine& master_machine() const { return *control_[0]; }

  void start_node(const std::string& name);
  void lose_node(const std::string& name);
  // All processes of this name. They are started again.
  void kill(const std::string& role);

 private:
  SimMachine& add_machine(const std::string& name);
  void supervise();
  void keep_running(SimMachine& machine, const std::string& role);
  Program start(SimProcess& process) const;
  Program serve(SimProcess& process);

  World& world_;
  History& history_;
  PlantedBug planted_;
  std::vector<SimMachine*> control_;
  SimMachine* clients_ = nullptr;
};

}  // namespace synod::sim::placement
