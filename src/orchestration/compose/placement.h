// Whether a project spans machines, and which of its services are tied to an agent.
//
// Bind mounts and built images are files of the machine where the command runs. Named volumes
// belong to an agent. Containers on different machines reach each other only over the overlay.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/compose/load.h"

namespace synod::compose {

// The constraint [field, "IS", value].
struct Pin {
  std::string field;
  std::string value;

  friend bool operator==(const Pin&, const Pin&) = default;
};

struct Agent {
  Pin pin;
  std::string machine;  // its address
  bool is_active = true;
  bool is_local = false;
  bool has_overlay = false;
  // The named ones that it holds, each with its `HeldVolume::rank`.
  std::map<std::string, std::int64_t> volumes = {};
  std::string id_and_name = {};  // as `first_home_label` takes them
  std::string hostname = {};
  bool is_manager = false;               // its machine is in the control plane
  std::set<std::string> set_aside = {};  // its copies that a restore has superseded
};

// Of a deployed service.
struct Storage {
  std::set<std::string> mounted;       // named volumes
  std::map<std::int64_t, Pin> homes;   // by replica, the agent that its volumes tie it to
  std::set<std::string> anonymous_on;  // the agents with its anonymous volumes, by `Pin::value`
};

struct ClusterFacts {
  std::vector<Agent> agents;
  // The services that have an app already, with the pin of that.
  std::map<std::string, std::optional<Pin>> deployed = {};
  std::map<std::string, Storage> storage = {};  // by service
  // By service, the `Pin::value` of the agent whose host paths it has written to.
  std::map<std::string, std::string> directories = {};
  std::map<std::string, std::string> managers = {};  // as `Placement::managers` was deployed
};

struct Placement {
  bool spans = false;
  std::map<std::string, Pin> pins = {};  // by service
  std::set<std::string> colocated = {};  // services that share an agent of the scheduler's choice
  // New services that start where their volumes are, and may move with them later.
  std::map<std::string, Agent> first_homes = {};
  // Deployed services whose anonymous volumes must first be moved to that agent.
  std::map<std::string, Agent> moves = {};
  std::string explanation = {};  // follows the project's name
  // Services that would start without their data, with a sentence that says where it is.
  std::map<std::string, std::string> left_behind = {};
  // By service, the host names that `node.role == manager` means: "h1,h2".
  // None: every agent that it can run on has the role that it asks for.
  std::map<std::string, std::string> managers = {};

  // nullopt: the scheduler decides where the service starts.
  std::optional<Pin> agent_of(const std::string& service) const;
};

Result<Placement> place(const Project& project, bool is_stack, const ClusterFacts& facts);

}  // namespace synod::compose
