// What a cluster has of a Compose project, and what it offers to it.
#pragma once

#include <string>
#include <vector>

#include "cli/projects/project.h"
#include "orchestration/controllers/projects/core/planning.h"
#include "server/session/cluster_view.h"

namespace synod::cli {

// A request to the app scheduler that must succeed. not_found for 404.
Result<json::Value> ask_scheduler(Session& session, const Target& target, const std::string& method,
                                  const std::string& path);

// All that the caller may see.
Result<json::Value::Array> list_apps(Session& session, const Target& target);
bool is_of_project(const json::Value& app, const OpenProject& open);

// Of an agent in the cluster view.
compose::Agent agent_of(const json::Value& view, Session& session);

struct Survey {
  json::Value::Array apps;  // of the cluster
  ClusterView view;
  std::vector<compose::Agent> agents;
  projects::Plan plan;
};

// Identifies the project first, and gives its volumes the names that they have in this cluster.
Result<Survey> survey_cluster(Session& session, const Target& target, OpenProject* project);

// Fails if every agent says that it is not root. One that cannot be asked counts as root.
Status check_agents_are_root(Session& session, const Target& target, const ClusterView& view);

// Settles the project's group, and whether it is a stack, by its record. Returns list_apps().
Result<json::Value::Array> identify_project(Session& session, const Target& target,
                                            OpenProject* open);

// Warns if no --group was given, and only other groups have a project of that name. The command
// does not follow it there, because it may be another team's. `apps`: of identify_project().
void warn_of_other_groups(const OpenProject& open, const json::Value::Array& apps);

}  // namespace synod::cli
