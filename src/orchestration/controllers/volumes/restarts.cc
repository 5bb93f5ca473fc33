#include "orchestration/controllers/volumes/restarts.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/controllers/volumes/observation.h"
#include "orchestration/services/spec/walls.h"

namespace synod::services::volume_ops {
namespace {

// Empty if it would start. `agent_id`: empty for any.
std::string why_no_start(const Situation& situation, const core::App& app,
                         const std::string& agent_id) {
  if (const AgentFacts* agent = situation.facts.find(agent_id);
      agent != nullptr && agent->state != "active") {
    return why_cordoned(*agent);
  }
  std::string lack = situation.why_no_secrets(app);
  const auto limits = situation.pass.walls_at("/" + app.name);
  return lack.empty() && limits ? why_beyond(*limits, app).value_or("") : lack;
}

std::string agent_afterwards(const Operation& operation, const core::App& app,
                             const core::Instance& instance) {
  const bool is_own = app.name == operation.app;
  for (const Site& site : is_own ? operation.after : operation.others) {
    if (site.instance != core::place_of(instance.index) || (!is_own && site.app != app.name)) {
      continue;
    }
    // A removal frees its instances, unless they are pinned or global.
    if (!site.agent_id.empty() ||
        (is_own && !app.global && !app.labels.contains(core::pin_label))) {
      return site.agent_id;
    }
  }
  return instance.agent_id;
}

}  // namespace

std::vector<Restart> restarts_of(const core::Core& core, const Operation& operation) {
  std::map<std::string, Instances> stopped;
  if (operation.stops) {
    stopped[operation.app] =
        instances_to_stop(operation, app_view_of(core, operation, operation.app));
  }
  for (const Site& other : operation.others) {
    stopped[other.app].insert(other.instance);
  }
  std::vector<Restart> restarts;
  for (const auto& [name, numbers] : stopped) {
    const auto entry = core.apps().find(name);
    if (entry == core.apps().end() || entry->second.removed || entry->second.app.instances == 0) {
      continue;
    }
    for (const auto& [index, one] : entry->second.instances) {
      if (!one.task_id.empty() && (numbers.empty() || numbers.contains(core::place_of(index)))) {
        restarts.push_back(
            {name, one.agent_id, agent_afterwards(operation, entry->second.app, one)});
      }
    }
  }
  return restarts;
}

Status check_restarts(const Situation& situation, const Operation& operation) {
  for (const Restart& one : restarts_of(situation.core, operation)) {
    if (!situation.facts.is_reachable(one.from_agent)) {
      continue;  // it serves nobody there
    }
    if (const std::string why =
            why_no_start(situation, situation.core.apps().at(one.app).app, one.to_agent);
        !why.empty()) {
      return not_suspended(one.app, why);
    }
  }
  return {};
}

Error not_suspended(const std::string& app, const std::string& why) {
  return {ErrorCode::busy, app + " is not suspended, because it could not start again: " + why +
                               ". To accept that, stop it first"};
}

std::string why_cordoned(const AgentFacts& agent) {
  return fmt::format("{0} accepts no tasks until `synod drain --off {0}`", agent.name);
}

}  // namespace synod::services::volume_ops
