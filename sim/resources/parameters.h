// What a seed draws for a run of the resource manager.
#pragma once

#include <string>

#include "platform/base/prng.h"
#include "sim/faults.h"
#include "sim/network.h"

namespace synod::sim::resources {

struct Parameters {
  Duration storm;
  NetworkOptions network;
  FaultOptions coordinators;
  FaultOptions masters;
  FaultOptions agents;
  FaultOptions schedulers;
  int tasks = 12;  // of the simulator's own framework
  int apps = 0;    // of `synod services`; 0: it does not run
  // Agents' machines run masters and schedulers as well, so that all of it dies at once.
  bool whole_machines = false;
  // How long masters wait for a silent agent, and for one that was there before a failover. If it
  // is longer than the storm, no agent is ever given up, and what runs is left alone.
  Duration agent_patience;
  Duration failover_patience;
  bool machine_is_lost = false;  // an agent's, for good
  int coups = 0;                 // a leading master loses its place behind its back
  int exiles = 0;                // an agent returns after the master that gave it up has fallen
  int deletions = 0;             // of the registry's nodes, by somebody
  int refusals = 0;              // spans in which the coordination service refuses writes

  bool agents_are_given_up() const { return agent_patience < storm; }
};

Parameters draw_parameters(Prng prng);
std::string show(const Parameters& parameters);

}  // namespace synod::sim::resources
