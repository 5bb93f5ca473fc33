// Agents that leave, fall silent or are marked gone: the registry first, then what ran on them.
#include <algorithm>

#include "orchestration/master/core/core.h"

namespace synod::master::core {

// The registry hears of it first; what follows waits for its answer.
void Core::remove_later(const AgentId& id, Pending::Kind kind) {
  Pending pending;
  pending.kind = kind;
  pending.agent = id;
  pending.since = wall_;
  Agent* agent = find(id);
  const auto recovered = recovered_agents_.find(id);
  const bool asked = (agent != nullptr && agent->removal) ||
                     (recovered != recovered_agents_.end() && recovered->second.removal);
  // A stronger wish goes out even if a weaker one is on its way; the answers come in some order.
  if (asked && kind != Pending::Kind::gone) {
    return;
  }
  OperationKey operation;
  switch (kind) {
    case Pending::Kind::unreachable:
      operation = ask_registry(MarkUnreachable{id, wall_}, pending);
      break;
    case Pending::Kind::gone: operation = ask_registry(MarkGone{id, wall_}, pending); break;
    default: operation = ask_registry(RemoveAgent{id}, pending); break;
  }
  if (agent != nullptr) {
    agent->removal = operation;
    if (agent->state != AgentState::admitting) {
      update_offerable(*agent);
    }
  } else if (recovered != recovered_agents_.end()) {
    recovered->second.removal = operation;
  }
}

// In the registry as well, which nobody else clears of them. One that comes back after all is taken
// in like any agent that the registry does not know.
void Core::forget_lost_agents() {
  for (const bool gone : {false, true}) {
    std::vector<std::pair<WallTime, AgentId>> lost;
    for (const auto& [id, agent] : lost_agents_) {
      if (agent.gone == gone) {
        lost.emplace_back(agent.record.since, id);
      }
    }
    std::sort(lost.begin(), lost.end());
    const std::size_t surplus = lost.size() - std::min(lost.size(), options_.lost_agents_max);
    for (std::size_t i = 0; i < lost.size(); ++i) {
      const auto& [since, id] = lost[i];
      const bool old = wall_.millis - since.millis > options_.lost_agent_age_max.millis();
      if (!old && i >= surplus) {
        break;
      }
      if (find(id) == nullptr) {  // else it is just coming back
        drains_.erase(id);
        ask_registry(RemoveAgent{id, true}, {});
        unknown_leases_renewed_ =
            std::max(unknown_leases_renewed_, lost_agents_.at(id).leases_renewed);
        lost_agents_.erase(id);
      }
    }
  }
}

void Core::removed(const Pending& done) {
  if (done.kind != Pending::Kind::remove) {
    LostAgentRecord lost{done.agent, done.since};
    const auto recovered = recovered_agents_.find(done.agent);
    const auto before = lost_agents_.find(done.agent);
    Instant renewed = before == lost_agents_.end() ? recovered_at_ : before->second.leases_renewed;
    if (const Agent* agent = find(done.agent)) {
      renewed = agent->heard;  // a lease counts from when the agent asked for it
      lost.name = shown_name(*agent->info);
      lost.hostname = agent->info->hostname;
      lost.ip = agent->info->ip;
      lost.port = agent->info->port;
      lost.release = agent->info->release;
    } else if (recovered != recovered_agents_.end()) {
      const AgentRecord& record = recovered->second.record;
      lost.name = record.name.empty() ? record.hostname : record.name;
      lost.hostname = record.hostname;
      lost.ip = record.ip;
      lost.port = record.port;
      lost.release = record.release;
    }
    lost_agents_[done.agent] = {std::move(lost), done.kind == Pending::Kind::gone, renewed};
  } else {
    unknown_leases_renewed_ = now_;
  }
  if (done.kind != Pending::Kind::unreachable) {
    drains_.erase(done.agent);
  }
  ++(done.kind == Pending::Kind::unreachable ? counters_.agents_unreachable
                                             : counters_.agents_removed);
  if (Agent* agent = find(done.agent)) {
    removed_known(*agent, done);
    return;
  }
  const auto recovered = recovered_agents_.find(done.agent);
  if (recovered == recovered_agents_.end()) {
    return;
  }
  if (done.kind == Pending::Kind::unreachable) {
    ++counters_.agents_not_recovered;
  }
  const std::optional<AgentSubscribe> waiting = std::move(recovered->second.waiting);
  recovered_agents_.erase(recovered);
  if (waiting) {
    recovered_waiting_.erase(waiting->stream);
  }
  for (const auto& [key, framework] : frameworks_) {
    tell(framework, Failure{done.agent, {}, std::nullopt});
  }
  if (waiting) {
    on(*waiting);
  }
}

void Core::removed_known(Agent& agent, const Pending& done) {
  const std::optional<AgentSubscribe> waiting = std::exchange(agent.waiting, std::nullopt);
  const Stream stream = agent.stream;
  const bool connected = agent.state == AgentState::connected;
  if (done.kind == Pending::Kind::unreachable) {
    forget_agent(agent, TaskState::unreachable, TaskState::lost, reason::agent_removed, done.since,
                 "the agent is unreachable");
  } else if (done.kind == Pending::Kind::gone) {
    tell(agent, Shutdown{{}, {}, "the operator marked this agent gone"});
    forget_agent(agent, TaskState::gone_by_operator, TaskState::lost,
                 reason::agent_removed_by_operator, std::nullopt, "the operator marked it gone");
  } else {
    if (agent.state != AgentState::admitting) {  // of a lost agent the updates of its tasks tell
      log_change(Change::Kind::agent_removed, agent);
    }
    forget_agent(agent, TaskState::lost, TaskState::lost, reason::agent_removed, std::nullopt,
                 "the agent was removed");
  }
  if (connected) {
    effects_->push_back(CloseStream{stream, "the agent was removed"});
  }
  if (waiting) {
    on(*waiting);
  }
}

void Core::forget_agent(Agent& agent, TaskState aware, TaskState unaware, std::int32_t why,
                        std::optional<WallTime> unreachable_since, const std::string& message) {
  const AgentKey key = agent.key;
  const AgentId id = agent.id;
  for (const OfferKey offer : std::set<OfferKey>(agent.offers)) {
    rescind(offer);
  }
  while (!agent.tasks.empty()) {
    auto& [task_key, task] = *agent.tasks.begin();
    Framework& framework = at(task.framework);
    if (is_terminal(task.view.state)) {
      // Its last update is still with the agent, which will send it if it ever comes back.
      end_task(agent, TaskKey(task_key));
      continue;
    }
    const bool is_aware = framework.info.capabilities.partition_aware;
    TaskStatus status = status_of(task, is_aware ? aware : unaware, why);
    status.unreachable_time = unreachable_since;
    status.lease_age = unreachable_since ? now_ - lost_agents_.at(id).leases_renewed : Duration();
    status.message = message;
    log_update(task, status, status.state);
    release_task(agent, task);
    if (is_terminal(status.state)) {
      counters_.count_end(status);
    }
    if (unreachable_since) {
      // It may come back with its agent, so its id stays taken.
      task.view.state = status.state;
      framework.unreachable[task.view.id] = std::make_shared<const TaskView>(task.view);
      if (framework.unreachable.size() > options_.unreachable_tasks_per_framework_max) {
        framework.unreachable.erase(framework.unreachable.begin());
      }
      framework.tasks.erase(task.view.id);
      agent.tasks.erase(agent.tasks.begin());
    } else {
      task.shown.reset();
      task.view.state = status.state;
      task.view.statuses.push_back(status);
      end_task(agent, TaskKey(task_key));
    }
    changed(framework);
    tell(framework, Update{std::move(status)});
  }
  while (!agent.executors.empty()) {
    end_executor(agent, ExecutorKey(agent.executors.begin()->first));
  }
  set_silent(agent, false);
  if (agent.state != AgentState::admitting) {
    allocate(allocator::RemoveAgent{key});
    ledger_.remove_agent(key);
  }
  set_timer(agent.next_ping, Instant::max(), TimerKind::ping, key.value());
  set_timer(agent.silence_end, Instant::max(), TimerKind::silence, key.value());
  agent_streams_.erase(agent.stream);
  if (agent.waiting) {
    agent_streams_.erase(agent.waiting->stream);
  }
  const auto address = agent_addresses_.find({agent.info->ip, agent.info->port});
  if (address != agent_addresses_.end() && address->second == key) {
    agent_addresses_.erase(address);
  }
  agent_keys_.erase(id);
  agents_.erase(key);
  if (!message.empty()) {
    note(NoteLevel::warning, "forgot agent " + id.value + ": " + message);
    for (const auto& [framework_key, framework] : frameworks_) {
      tell(framework, Failure{id, {}, std::nullopt});
    }
  }
}

}  // namespace synod::master::core
