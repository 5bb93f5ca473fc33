// Pings, and how long an agent may be silent before what ran there is given up.
//
// A machine that is lost says nothing, and its connections stay open. So an agent that leaves a
// ping unanswered gets nothing new at once, and is given up when it has been silent for long
// enough. One agent is then lost for sure; most of them at once are cut off rather, run on, and are
// waited for.
#include <algorithm>
#include <ranges>

#include "orchestration/master/core/core.h"
#include "platform/base/check.h"

namespace synod::master::core {
namespace {

// An agent that starts many tasks at once may be slow to answer: for each it has so much longer.
constexpr Duration patience_per_start = Duration::millis(100);

}  // namespace

Core::Agent* Core::speaking(Stream stream) {
  const auto it = agent_streams_.find(stream);
  if (it == agent_streams_.end()) {
    return nullptr;
  }
  Agent& agent = at(it->second);
  agent.heard = now_;
  if (agent.state != AgentState::connected) {
    return nullptr;
  }
  if (agent.silent) {
    set_silent(agent, false);
    update_offerable(agent);
  }
  return &agent;
}

void Core::set_silent(Agent& agent, bool silent) {
  if (agent.silent != silent) {
    agent.silent = silent;
    silent_ += silent ? 1 : std::size_t(-1);
    changed(agent);
  }
}

void Core::ping(Agent& agent) {
  agent.next_ping = Instant::max();
  if (agent.heard < agent.pinged && !agent.silent) {
    note(NoteLevel::warning, "agent " + agent.id.value + " is unresponsive: it gets no tasks");
    set_silent(agent, true);
    update_offerable(agent);
  }
  agent.pinged = now_;
  tell(agent, Ping{++agent.pings});
  set_timer(agent.next_ping, now_ + options_.agent_ping_timeout, TimerKind::ping,
            agent.key.value());
}

Duration Core::silence_limit() const {
  return options_.agent_ping_timeout * options_.agent_ping_timeouts_max;
}

Duration Core::patience_with(const Agent& agent) const {
  const Duration limit = silence_limit();
  if (options_.outage_patience <= limit) {
    return limit;
  }
  const auto starts = std::count_if(agent.tasks.begin(), agent.tasks.end(), [](const auto& task) {
    return task.second.view.state == TaskState::staging;
  });
  return std::min(limit + patience_per_start * starts, options_.outage_patience);
}

bool Core::most_are_silent() const {
  const std::size_t missing = silent_ + recovered_agents_.size();
  return 2 * missing > agents_.size() + recovered_agents_.size();
}

// Of an agent that was heard last at that time, as things are now. Once most of them answer again,
// the others have as long as if they had fallen silent only then: they come back one by one.
Instant Core::given_up_at(Instant heard, Duration patience, Duration outage_patience) const {
  const Instant own = heard + patience;
  const Instant last = heard + outage_patience;
  if (last <= own) {
    return own;
  }
  if (most_are_silent()) {
    return last;
  }
  return outage_seen_ ? std::max(own, std::min(*outage_seen_ + silence_limit(), last)) : own;
}

Instant Core::given_up_at(const Agent& agent) const {
  return given_up_at(agent.heard, patience_with(agent), options_.outage_patience);
}

// While agents keep returning, the missing ones are probably waiting for their turn.
Instant Core::missing_given_up_at() const {
  const Duration longest = options_.reregister_outage_patience;
  return std::max(
      given_up_at(recovered_at_, options_.agent_reregister_timeout, longest),
      std::min(agent_returned_at_ + options_.agent_ping_timeout * 2, recovered_at_ + longest));
}

// Whether to look again later, though the time of a silent agent would be up.
bool Core::waits_for_network(Instant end) {
  if (end <= now_) {
    return false;
  }
  if (most_are_silent()) {
    if (!outage_seen_ || now_ - *outage_seen_ > silence_limit()) {
      note(NoteLevel::warning,
           "most agents are unresponsive at once: waiting longer before marking them unreachable");
    }
    outage_seen_ = now_;
  }
  return true;
}

void Core::watch_silence(Agent& agent) {
  set_timer(agent.silence_end, agent.heard + silence_limit(), TimerKind::silence,
            agent.key.value());
}

void Core::judge_silence(Agent& agent) {
  agent.silence_end = Instant::max();
  if (agent.heard + silence_limit() > now_) {
    watch_silence(agent);
    return;
  }
  if (agent.state == AgentState::connected && !agent.silent) {
    // It answered all that it was asked: this master was held up, and asks again.
    set_timer(agent.silence_end, now_ + options_.agent_ping_timeout, TimerKind::silence,
              agent.key.value());
    return;
  }
  const Instant end = given_up_at(agent);
  if (waits_for_network(end)) {
    changed(agent);  // it is told when it will be given up
    set_timer(agent.silence_end, std::min(end, now_ + options_.agent_ping_timeout),
              TimerKind::silence, agent.key.value());
    return;
  }
  note(NoteLevel::warning, "agent " + agent.id.value + " was unresponsive for " +
                               std::to_string((now_ - agent.heard).millis()) + " ms");
  remove_later(agent.id, Pending::Kind::unreachable);
}

// There is nothing to wait for. An agent without tasks keeps nobody waiting, and may be restarting.
void Core::on(const AgentAbandoned& event) {
  const Agent* agent = find(event.agent);
  if (agent == nullptr || agent->state != AgentState::disconnected || agent->waiting ||
      agent->registered_by != event.stream || agent->tasks.empty()) {
    return;
  }
  note(NoteLevel::warning, "agent " + agent->id.value + " has exited, and so have its executors");
  remove_later(agent->id, Pending::Kind::unreachable);
}

// Agents of the registry that have not come back since this master leads.
void Core::judge_missing() {
  reregister_end_ = Instant::max();
  if (recovered_agents_.empty()) {
    return;
  }
  const Instant end = missing_given_up_at();
  if (waits_for_network(end)) {
    set_timer(reregister_end_, std::min(end, now_ + options_.agent_ping_timeout),
              TimerKind::reregister, 0);
    return;
  }
  std::vector<AgentId> missing(std::from_range, std::views::keys(recovered_agents_));
  for (const AgentId& id : missing) {
    note(NoteLevel::warning, "agent " + id.value + " did not come back after the failover");
    remove_later(id, Pending::Kind::unreachable);
  }
}

// What people's clocks say at that time, or said.
WallTime Core::wall_at(Instant at) const { return {wall_.millis + (at - now_).millis()}; }

}  // namespace synod::master::core
