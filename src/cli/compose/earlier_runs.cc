#include "cli/compose/earlier_runs.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/projects/survey.h"
#include "orchestration/compose/deployed/containers.h"
#include "platform/base/text/utc.h"
#include "server/calls/services_client.h"

namespace synod::cli {
namespace {

constexpr int runs_per_container_max = 50;

// The time of the first version that had the present containers.
std::int64_t creation_time_ms(Session& session, const Target& target,
                              const DeployedService& service) {
  const std::string route = "/v2/apps/" + http::percent_encode(service.app) + "/versions";
  const json::Value listed = ask_scheduler(session, target, "GET", route).value_or({});
  std::int64_t since_ms = INT64_MAX;
  for (const json::Value& version : listed["versions"].items()) {
    const std::string time(version.as_string());
    const auto app = ask_scheduler(session, target, "GET", route + "/" + time);
    const auto at = text::parse_utc(time);
    if (!app || !at || compose::layer_of(*app) != compose::layer_of(service.definition)) {
      break;
    }
    since_ms = at->millis;
  }
  return since_ms;
}

std::set<std::string> agents_of_app(const json::Value& app) {
  std::set<std::string> agents;
  for (const char* list : {"tasks", "notes"}) {
    for (const json::Value& one : app[list].items()) {
      agents.emplace(one["agent_id"].as_string());
    }
    if (agents.erase(""); !agents.empty()) {
      break;
    }
  }
  return agents;
}

}  // namespace

std::map<Launch, std::string> earlier_runs(Session& session, const Target& target,
                                           const DeployedService& service, std::int64_t index) {
  std::map<Launch, std::string> found;
  if (compose::layer_of(service.definition).empty()) {
    return found;
  }
  const std::int64_t since_ms = creation_time_ms(session, target, service);
  const json::Value app = find_app(session, target, service.app).value_or({});
  const auto exists = [&app](const std::string& instance) {
    return app["instances"].as_int() == 0 ||
           std::ranges::any_of(app["tasks"].items(), [&](const json::Value& one) {
             return one["name"].as_string() == instance;
           });
  };
  std::string prefix = service.app + (index == 0 ? "." : fmt::format(".{}.", index));
  std::ranges::replace(prefix, '/', '_');
  AgentBook agents(session, target);
  std::map<std::string, int> counts;
  for (const std::string& agent : agents_of_app(app)) {
    const auto answer = agents.get(agent, "/synod/v1/runs?task=" + http::percent_encode(prefix));
    const json::Value runs = answer ? json::parse(answer->body).value_or({}) : json::Value();
    for (const json::Value& run : runs.items()) {
      const std::string task(run["task"].as_string());
      std::string instance = task.substr(0, task.rfind('.'));
      std::ranges::replace(instance, '_', '/');
      if (!run["running"].as_bool() && run["began_at_ms"].as_int() >= since_ms &&
          exists(instance) && ++counts[instance] <= runs_per_container_max) {
        found.emplace(Launch{task, agent}, instance);
      }
    }
  }
  return found;
}

}  // namespace synod::cli
