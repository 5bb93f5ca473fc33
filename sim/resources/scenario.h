// One run of the resource manager: coordinators, masters, agents, schedulers of apps, a framework
// and a user of apps, a storm, and what is left of it in the calm.
#pragma once

#include <cstdint>
#include <functional>
#include <ostream>
#include <string>
#include <vector>

#include "platform/base/planted.h"
#include "platform/base/planted_tasks.h"
#include "platform/ports/address.h"
#include "sim/coordination/scenario.h"
#include "sim/machine.h"
#include "sim/verdict.h"

namespace synod::zkclient {
class AdaptiveTimeout;
}

namespace synod::master {
struct Options;
}

namespace synod::sim::resources {

struct MasterPlan {
  std::string name;
  std::vector<ports::Address> coordinators;
  ports::Address listen;
  Duration session_timeout = Duration::seconds(2);
  std::shared_ptr<zkclient::AdaptiveTimeout> kept_timeout = {};  // by an earlier process
  bool usual_patience = false;  // what a master has by default, in place of the next two
  Duration agent_patience = Duration::seconds(12);     // with a silent agent
  Duration failover_patience = Duration::seconds(60);  // with one that was there before a failover
  PlantedBug planted = PlantedBug::none;
  PlantedTaskBug planted_task_bug = PlantedTaskBug::none;
  std::function<void(master::Options&)> customize = {};
};

struct AgentPlan {
  std::string name;
  std::vector<ports::Address> coordinators;
  ports::Address listen;
  std::string resources;  // as --resources
  PlantedBug planted = PlantedBug::none;
  std::string attributes = {};  // as --attributes
  std::string zone = {};
};

// Of `synod services`.
struct SchedulerPlan {
  std::vector<ports::Address> coordinators;
  ports::Address listen;
  Duration session_timeout = Duration::seconds(2);
  std::shared_ptr<zkclient::AdaptiveTimeout> kept_timeout = {};  // by an earlier process
  PlantedTaskBug planted = PlantedTaskBug::none;
  PlantedBug planted_in_operations = PlantedBug::none;
};

// How the parts of a cluster are made; `programs` registers what agents and masters start.
struct Starters {
  coordination::StartServer coordinator;
  std::function<Program(SimProcess&, const MasterPlan&)> master;
  std::function<Program(SimProcess&, const AgentPlan&)> agent;
  std::function<Program(SimProcess&, const SchedulerPlan&)> scheduler;
  std::function<void(World&)> programs;
};

Verdict run_scenario(const coordination::ScenarioOptions& options, const Starters& starters,
                     PlantedTaskBug planted = PlantedTaskBug::none);

}  // namespace synod::sim::resources
