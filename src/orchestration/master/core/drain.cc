// Agents that their operator empties, or keeps new tasks from. The registry hears of it first, so
// that the next master goes on with it.
#include <algorithm>

#include "orchestration/master/core/core.h"

namespace synod::master::core {

bool Core::is_known(const AgentId& id) const {
  const auto lost = lost_agents_.find(id);
  return find(id) != nullptr || recovered_agents_.contains(id) ||
         (lost != lost_agents_.end() && !lost->second.gone);
}

std::optional<Core::OperatorError> Core::operator_error(const EventBody& event) const {
  if (const auto* kill = std::get_if<OperatorKill>(&event)) {
    if (!has_task(kill->framework, kill->task)) {
      return OperatorError{404, "No such task: " + kill->task.value};
    }
  } else if (const auto* teardown = std::get_if<OperatorTeardown>(&event)) {
    if (find(teardown->framework) == nullptr) {
      return OperatorError{400, "No framework found with specified ID"};
    }
  } else if (const auto* gone = std::get_if<MarkAgentGone>(&event)) {
    if (!is_known(gone->agent)) {
      return OperatorError{404, "No such agent: " + gone->agent.value};
    }
  } else if (const auto* change = std::get_if<ChangeResources>(&event)) {
    return change_refusal(*change);
  } else if (const auto* framework = std::get_if<ChangeFramework>(&event)) {
    return change_refusal(*framework);
  } else if (const auto* schedule = std::get_if<UpdateMaintenance>(&event)) {
    return maintenance_refusal(*schedule);
  } else if (const auto* machines = std::get_if<SetMachines>(&event)) {
    return maintenance_refusal(*machines);
  } else if (const auto* quotas = std::get_if<UpdateQuotas>(&event)) {
    return quota_refusal(*quotas);
  } else if (const auto* weights = std::get_if<UpdateWeights>(&event)) {
    return weights_refusal(*weights);
  } else if (const auto* drained = std::get_if<DrainAgent>(&event)) {
    if (!is_known(drained->agent)) {
      return OperatorError{400, "No such agent: " + drained->agent.value};
    }
    const Agent* known = find(drained->agent);
    if (known != nullptr && drained->drain.ends_tasks && window_of(*known->info) != nullptr) {
      return OperatorError{400, "The agent's machine is in the maintenance schedule"};
    }
  } else if (const auto* back = std::get_if<ReactivateAgent>(&event)) {
    const auto drain = drains_.find(back->agent);
    if (drain == drains_.end()) {
      return OperatorError{400, is_known(back->agent)
                                    ? "Agent " + back->agent.value + " is not deactivated"
                                    : "No such agent: " + back->agent.value};
    }
    const Agent* agent = find(back->agent);
    if (drain->second.ends_tasks && agent != nullptr && !agent->tasks.empty()) {
      return OperatorError{400, "Agent " + back->agent.value + " is still draining: " +
                                    std::to_string(agent->tasks.size()) + " tasks are stopping"};
    }
  }
  return std::nullopt;
}

void Core::on(const DrainAgent& event) {
  const auto known = drains_.find(event.agent);
  const bool weaker = known != drains_.end() && known->second.ends_tasks && !event.drain.ends_tasks;
  if (!is_known(event.agent) || weaker) {
    return;
  }
  Pending pending;
  pending.kind = Pending::Kind::drain;
  pending.agent = event.agent;
  pending.drain = event.drain;
  pending.drain->since = wall_;
  ask_registry(PutDrain{event.agent, pending.drain}, pending);
}

void Core::on(const ReactivateAgent& event) {
  if (!drains_.contains(event.agent)) {
    return;
  }
  Pending pending;
  pending.kind = Pending::Kind::drain;
  pending.agent = event.agent;
  ask_registry(PutDrain{event.agent, std::nullopt}, pending);
}

void Core::drain_changed(const Pending& done) {
  if (!is_known(done.agent)) {
    return;  // removed meanwhile
  }
  if (done.drain) {
    drains_[done.agent] = *done.drain;
  } else {
    drains_.erase(done.agent);
  }
  Agent* agent = find(done.agent);
  if (agent != nullptr && agent->state != AgentState::admitting) {
    update_offerable(*agent);
    end_drained_tasks(*agent);
  }
}

// Again whenever the agent comes back: it may have missed what it was told.
void Core::end_drained_tasks(Agent& agent) {
  const auto drain = drains_.find(agent.id);
  if (drain == drains_.end() || !drain->second.ends_tasks) {
    return;
  }
  for (const auto& [key, task] : agent.tasks) {
    if (!is_terminal(task.view.state)) {
      tell(agent,
           KillTask{task.view.framework, task.view.id, task.kill_policy, drain->second.grace_max});
    }
  }
  if (agent.tasks.empty()) {
    emptied_.insert(agent.id);
  }
}

void Core::follow_emptied() {
  for (const AgentId& id : std::exchange(emptied_, {})) {
    const Agent* agent = find(id);
    const auto drain = drains_.find(id);
    if (agent == nullptr || !agent->tasks.empty() || agent->removal || drain == drains_.end()) {
      continue;
    }
    const auto changes_it = [&id](const auto& one) {
      return one.second.kind == Pending::Kind::drain && one.second.agent == id;
    };
    if (drain->second.mark_gone) {
      remove_later(id, Pending::Kind::gone);
    } else if (drain->second.ends_tasks && excepted_from_cordon(id) != nullptr &&
               std::ranges::none_of(pending_, changes_it)) {
      // It becomes a cordon, or the new tasks would be killed whenever the agent registers.
      Pending pending;
      pending.kind = Pending::Kind::drain;
      pending.agent = id;
      pending.drain = Drain{.since = wall_};
      ask_registry(PutDrain{id, pending.drain}, pending);
    }
  }
}

const Core::Framework* Core::excepted_from_cordon(const AgentId& id) const {
  for (const auto& [key, framework] : frameworks_) {
    if (framework.info.cordon_exceptions.contains(id) && starts_apps(framework.info) &&
        framework.state == FrameworkView::State::connected) {
      return &framework;
    }
  }
  return nullptr;
}

bool Core::ended_by_drain(const Agent& agent, const TaskStatus& status) const {
  if (status.state != TaskState::killed || status.reason_is_ours) {
    return false;
  }
  const auto drain = drains_.find(agent.id);
  return drain != drains_.end() && drain->second.ends_tasks;
}

}  // namespace synod::master::core
