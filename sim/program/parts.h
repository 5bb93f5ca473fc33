// The real parts of a cluster on simulated ports: what cli does with threads and sockets.
#pragma once

#include <set>

#include "orchestration/controllers/ensembles/core/decide.h"
#include "sim/coordination/scenario.h"
#include "sim/machine.h"
#include "sim/resources/scenario.h"

namespace synod::sim {

inline constexpr char coordinators_super[] = "super:sim";

// A coordinator, its configuration read from the text of a zoo.cfg.
Program start_coordinator(SimProcess& process, const coordination::ServerPlan& plan);

// A member of a managed ensemble, with the zoo.cfg that its agent has written.
Program start_member(SimProcess& process, const std::string& path, PlantedBug planted,
                     const std::function<void(SimProcess&)>& terminated);

// Whether it leads its ensemble.
bool coordinator_leads(const SimProcess& process);
// How many sessions its replica has.
std::size_t coordinator_sessions(const SimProcess& process);

// The members of its ensemble, as its log says.
std::set<int> coordinator_members(const SimProcess& process);
// Whether a voter that was never heard of makes another one indispensable.
bool coordinator_lacks_voter(const SimProcess& process);
// Whether what the newest of their logs asks for a quorum cannot be had: too many of its voters
// have lost their disks, or were never heard of.
bool coordinators_are_lost(const std::map<int, const SimProcess*>& processes);  // by server

Program start_master(SimProcess& process, const resources::MasterPlan& plan);
Program start_agent(SimProcess& process, const resources::AgentPlan& plan);
Program start_scheduler(SimProcess& process, const resources::SchedulerPlan& plan);
Program start_ensemble_scheduler(SimProcess& process, const resources::SchedulerPlan& plan,
                                 services::ensembles::PlantedBug planted);
// Of a process named "master", "services" or "agent": the invariant that does not hold, if any.
std::string check_core_of(const SimProcess& process);
// What they start: `synod executor`, `synod sentinel`.
void register_programs(World& world);

}  // namespace synod::sim
