// Three machines as `synod join --coordinator` sets them up, and two with an agent alone.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "orchestration/controllers/ensembles/core/decide.h"
#include "platform/base/planted.h"
#include "sim/machine.h"

namespace synod::sim::ensembles {

inline constexpr std::size_t control_machines = 3;
inline constexpr char member_process[] = "synod-coordinator";

class Room {
 public:
  // `terminated` hears of a member that its agent asks to end.
  Room(World& world, PlantedBug in_members, services::ensembles::PlantedBug in_schedulers,
       const std::function<void(SimProcess&)>& terminated);

  const std::vector<SimMachine*>& machines() const { return machines_; }
  SimMachine& clients() const { return *clients_; }
  // Of the first three machines.
  std::vector<ports::Address> addresses(std::uint16_t port) const;
  // Those that live: "coordinator", "master", "services", "agent", or member_process.
  std::vector<SimProcess*> processes(const std::string& name) const;

  // Its power returns, or its servers are restarted, no sooner than that.
  void keep_down(const SimMachine& machine, Instant until) { down_until_[&machine] = until; }

 private:
  void supervise();
  void start(SimMachine& machine, std::size_t index, const std::string& role);

  World& world_;
  services::ensembles::PlantedBug in_schedulers_;
  std::vector<SimMachine*> machines_;
  SimMachine* clients_ = nullptr;
  std::map<const SimMachine*, Instant> down_until_;  // never iterated
};

}  // namespace synod::sim::ensembles
