// Which credential admits an agent: a node's, or a user's that this agent had before it mattered.
#include "orchestration/master/core/core.h"

namespace synod::master::core {

bool Core::admits_credential(const AgentSubscribe& event) const {
  const std::string& shown = event.info.user_credential;
  if (shown.empty() || !event.needs_node_credential) {
    return true;
  }
  const auto known = unverified_agents_.find(event.id);
  return known != unverified_agents_.end() && is_known(event.id) &&
         (known->second.empty() || known->second == shown);
}

// Once the registry has a node credential for it, no user credential admits the agent again.
void Core::keep_credential(const Agent& agent) {
  const std::string& shown = agent.info->user_credential;
  const auto known = unverified_agents_.find(agent.id);
  const bool is_kept =
      known == unverified_agents_.end() ? shown.empty() : !shown.empty() && known->second == shown;
  if (is_kept) {
    return;
  }
  if (shown.empty()) {
    unverified_agents_.erase(known);
  } else {
    unverified_agents_[agent.id] = shown;
  }
  ask_registry(MarkReachable{record_of(agent.id, *agent.info)}, {});
}

std::map<AgentId, std::string> Core::unverified_agents() const {
  std::map<AgentId, std::string> known = unverified_agents_;
  std::erase_if(known, [this](const auto& one) { return !is_known(one.first); });
  return known;
}

}  // namespace synod::master::core
