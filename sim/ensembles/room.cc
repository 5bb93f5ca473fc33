#include "sim/ensembles/room.h"

#include <algorithm>

#include "sim/processes.h"
#include "sim/program/parts.h"

namespace synod::sim::ensembles {

Room::Room(World& world, PlantedBug in_members, services::ensembles::PlantedBug in_schedulers,
           const std::function<void(SimProcess&)>& terminated)
    : world_(world), in_schedulers_(in_schedulers) {
  constexpr int count = 5;
  register_programs(world);
  world.programs().add("synod", "coordinator", [=](SimProcess& self, Launch& launch) {
    return start_member(self, launch.spec.argv.back(), in_members, terminated);
  });
  for (int i = 1; i <= count + 1; ++i) {
    MachineOptions options;
    options.name = i <= count ? "m" + std::to_string(i) : "clients";
    options.address = "10.0.0." + std::to_string(i);
    machines_.push_back(&world.add_machine(options));
  }
  clients_ = machines_.back();
  machines_.pop_back();
  supervise();
}

std::vector<ports::Address> Room::addresses(std::uint16_t port) const {
  std::vector<ports::Address> all;
  all.reserve(control_machines);
  for (std::size_t i = 0; i < control_machines; ++i) {
    all.push_back({machines_[i]->address(), port});
  }
  return all;
}

std::vector<SimProcess*> Room::processes(const std::string& name) const {
  std::vector<SimProcess*> found;
  for (const SimMachine* machine : machines_) {
    for (const auto& process : machine->processes()) {
      if (process->alive() && process->name() == name) {
        found.push_back(process.get());
      }
    }
  }
  return found;
}

// As systemd does. Members are their agents' business.
void Room::supervise() {
  for (std::size_t i = 0; i < machines_.size(); ++i) {
    SimMachine& machine = *machines_[i];
    if (world_.now() < down_until_[&machine]) {
      continue;
    }
    machine.power_on();
    for (const std::string role : {"coordinator", "master", "services", "agent"}) {
      const bool runs = std::ranges::any_of(machine.processes(), [&role](const auto& process) {
        return process->alive() && process->name() == role;
      });
      if (!runs && (i < control_machines || role == "agent")) {
        start(machine, i, role);
      }
    }
  }
  world_.after(Duration::millis(500), [this] { supervise(); });
}

void Room::start(SimMachine& machine, std::size_t index, const std::string& role) {
  machine.start(role, [this, index, role](SimProcess& self) {
    const std::string& name = self.machine().name();
    const std::string& host = self.machine().address();
    if (role == "coordinator") {
      coordination::ServerPlan plan;
      plan.id = static_cast<int>(index + 1);
      plan.peers = addresses(2888);
      plan.reconfig = true;
      return start_coordinator(self, plan);
    }
    if (role == "master") {
      return start_master(self, {.name = name,
                                 .coordinators = addresses(2181),
                                 .listen = {host, 5050},
                                 .usual_patience = true});
    }
    if (role == "services") {
      return start_ensemble_scheduler(self, {addresses(2181), {host, 8080}}, in_schedulers_);
    }
    return start_agent(
        self,
        {name, addresses(2181), {host, 5051}, "cpus:4;mem:4000;disk:10000;ports:[31000-31100]"});
  });
}

}  // namespace synod::sim::ensembles
