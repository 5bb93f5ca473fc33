#include "cli/apps/unreachable_tasks.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <map>

#include "orchestration/services/core/names.h"
#include "server/config/escaped_output.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

bool is_of_app_scheduler(const json::Value& task) {
  return task["framework"].as_string() == "synod-services";
}

bool is_task_named(const json::Value& task, const std::vector<std::string>& names) {
  const auto has = [&names](std::string_view name) { return std::ranges::contains(names, name); };
  const std::string_view id = task["id"].as_string();
  const std::string app = services::core::app_of_task(id);
  const bool is_run = app.starts_with(services::core::run_prefix);
  return has(id) || (is_of_app_scheduler(task) &&
                     (has(app) || (is_run && has(app.substr(0, app.rfind('-') + 1)))));
}

}  // namespace

std::string runs_of_job(const std::string& job, const std::string& run) {
  return fmt::format("{}{}-{}", services::core::run_prefix, job, run);
}

std::vector<std::string> unreachable_task_warnings(const json::Value& view,
                                                   const std::vector<std::string>& names) {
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
    if (node != node_names.end() && !has_ended && is_task_named(task, names)) {
      warnings.push_back(fmt::format(
          "{} may still be running on {}, which is unreachable{}", task["name"].as_string(),
          node->second,
          is_of_app_scheduler(task) ? fmt::format("; it is killed when {} returns", node->second)
                                    : ""));
    }
  }
  return warnings;
}

Status check_tasks_have_stopped(Session& session, const Target& target,
                                const std::vector<std::string>& names) {
  const auto view = read_cluster_view(session, target);
  const auto lines =
      view ? unreachable_task_warnings(view->json, names) : std::vector<std::string>();
  std::fflush(stdout);
  return lines.empty() ? Status() : Error{ErrorCode::busy, fmt::to_string(fmt::join(lines, "\n"))};
}

void warn_of_unreachable_tasks(Session& session, const Target& target,
                               const std::vector<std::string>& names) {
  const auto view = read_cluster_view(session, target);
  if (!view) {
    return;
  }
  std::fflush(stdout);
  for (const std::string& warning : unreachable_task_warnings(view->json, names)) {
    stdio::println(stderr, " warning: {}", warning);
  }
}

}  // namespace synod::cli
