#include "cli/apps/unreachable_tasks.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <map>

#include "cli/client/cluster_view.h"
#include "orchestration/services/core/names.h"

namespace synod::cli {

std::vector<std::string> unreachable_task_warnings(const json::Value& view,
                                                   const std::vector<std::string>& apps) {
  std::map<std::string_view, std::string_view> node_names;
  for (const json::Value& agent : view["agents"].items()) {
    // The view may be a moment older than what the scheduler knows.
    const std::string_view state = agent["state"].as_string();
    if (state == "unreachable" || state == "disconnected") {
      node_names.emplace(agent["id"].as_string(), agent["name"].as_string());
    }
  }
  std::vector<std::string> warnings;
  for (const json::Value& task : view["tasks"].items()) {
    const auto node = node_names.find(task["agent_id"].as_string());
    const bool has_ended =
        task["ended_at_ms"].as_int() != 0 && task["state"].as_string() != "TASK_LOST";
    if (node != node_names.end() && !has_ended &&
        std::ranges::count(apps, services::core::app_of_task(task["id"].as_string())) != 0) {
      warnings.push_back(fmt::format(
          "{0} may still be running on {1}, which is unreachable; it is killed when {1} returns",
          task["name"].as_string(), node->second));
    }
  }
  return warnings;
}

void warn_of_unreachable_tasks(Session& session, const Target& target,
                               const std::vector<std::string>& apps) {
  const auto view = read_cluster_view(session, target);
  if (!view.ok()) {
    return;
  }
  std::fflush(stdout);
  for (const std::string& warning : unreachable_task_warnings(view->json, apps)) {
    fmt::print(stderr, " warning: {}\n", warning);
  }
}

}  // namespace synod::cli
