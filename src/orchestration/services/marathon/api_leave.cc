// /synod/v1/leave: apps leave an agent that is to be empty, while they serve.
#include <algorithm>

#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/api.h"

namespace synod::services {
namespace {

// Volumes stay with an instance, running or not. Directories of the host are known only by a task.
bool has_data_on(const core::Core::Entry& entry, const std::string& agent) {
  return entry.home.first == agent ||
         (entry.app.keeps != core::Keeps::nothing && entry.tasks_on.contains(agent)) ||
         std::any_of(entry.instances.begin(), entry.instances.end(),
                     [&](const auto& one) { return one.second.home == agent; });
}

}  // namespace

// Answers which apps do. The agent is expected to be kept free of new tasks. {"data_on": AGENT}
// changes nothing, and answers which apps have data there.
void Api::leave(const http::Request& request, http::Responder responder) {
  http::Response refused;
  const auto json = body_of(request, &refused);
  if (!json.ok()) {
    responder.respond(std::move(refused));
    return;
  }
  const bool only_asks = json->find("data_on") != nullptr;
  const std::string agent((*json)[only_asks ? "data_on" : "agent_id"].as_string());
  if (agent.empty()) {
    responder.respond(refusal(Faults{{"/agent_id", "error.path.missing", true}}));
    return;
  }
  if (!only_asks && turn_away(responder)) {
    return;
  }
  json::Value apps = json::Value::array();
  for (const auto& [name, entry] : core_.apps()) {
    if (only_asks ? has_data_on(entry, agent) : core::Core::leaves(entry, agent)) {
      apps.push(name);
    }
  }
  if (only_asks) {
    responder.respond(answer(200, json::Value::object({{"apps", apps}})));
    return;
  }
  const std::uint64_t kept = keep(std::move(responder), [apps] {
    return answer(200, json::Value::object({{"apps", apps}}));
  });
  submit_(core::Leave{lane_.now(), kept, agent});
}

}  // namespace synod::services
