// Where the services of a project run, and what its volumes are called. The app scheduler decides
// that; a client does it only for a scheduler that cannot.
//
// Format  docs/formats/projects.md.
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/compose/placement.h"
#include "orchestration/compose/volume_names.h"
#include "orchestration/controllers/projects/core/project.h"

namespace synod::projects {

struct PlanRequest {
  std::string group;
  compose::Project file;
  bool is_stack = false;
  bool spreads = false;
  bool leaves_data = false;
  Names addresses = {};  // of the caller's machine
};

// As far as the caller may see it.
struct ClusterState {
  json::Value::Array apps;  // of /v2/apps; at least the project's namesakes
  json::Value cluster;      // /synod/v1/cluster
  json::Value volumes;      // /synod/v1/stored-volumes; null: not known, or not needed
  // By app ID and replica, the ID of the agent that its volumes tie it to.
  std::map<std::string, std::map<std::int64_t, std::string>> homes;
  json::Value directories;  // of the project's record
  bool spans = false;
};

struct Plan {
  compose::Placement placement;
  std::map<std::string, std::string> volume_names;  // by key
  std::map<std::string, std::string> former_volumes;
  std::map<std::string, std::string> obstacles;  // by service, why it cannot be deployed now
  std::map<std::string, std::int64_t> renewed;   // by service, of its anonymous volumes
  Names active_agents;                           // IDs
  std::vector<std::string> warnings;
};

// Whether the plan depends on `volumes`, for which all agents are asked.
bool needs_volumes(const PlanRequest& request, const ClusterState& state);
Result<Plan> plan_placement(PlanRequest request, const ClusterState& state);

// Of an agent in /synod/v1/cluster.
compose::Pin pin_of(const json::Value& agent);
compose::Agent agent_of(const json::Value& agent, const Names& own_addresses);

// The named volumes of /synod/v1/stored-volumes, without those that a restore has superseded.
std::vector<compose::HeldVolume> held_volumes(const json::Value& listing);
// Those that are recorded for agents which did not list theirs.
std::vector<compose::HeldVolume> absent_volumes(const json::Value& listing);

// The `directories` of a record, by the names that the file gives their services.
std::map<std::string, std::string> by_service(const compose::Project& project,
                                              const json::Value& by_id);

}  // namespace synod::projects
