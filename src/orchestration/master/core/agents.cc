// Agents: registration through the registry, their streams, silence.
#include "orchestration/master/core/core.h"
#include "orchestration/master/core/validate.h"
#include "platform/base/check.h"

namespace synod::master::core {

Core::Agent* Core::find(const AgentId& id) {
  const auto it = agent_keys_.find(id);
  return it == agent_keys_.end() ? nullptr : &agents_.at(it->second);
}

const Core::Agent* Core::find(const AgentId& id) const {
  const auto it = agent_keys_.find(id);
  return it == agent_keys_.end() ? nullptr : &agents_.at(it->second);
}

Core::Agent& Core::at(AgentKey key) {
  const auto it = agents_.find(key);
  SYNOD_CHECK(it != agents_.end());
  return it->second;
}

void Core::tell(const Agent& agent, decltype(ToAgent::body) body) {
  if (agent.state == AgentState::connected) {
    effects_->push_back(ToAgent{agent.stream, agent.id, options_.leadership, std::move(body)});
  }
}

namespace {

// What people call the agent: its attribute `name` if it has one, else where it is.
std::string name_of(const AgentInfo& info) {
  for (const resources::Attribute& attribute : info.attributes) {
    if (const auto* text = std::get_if<std::string>(&attribute.value);
        text != nullptr && attribute.name == "name") {
      return *text;
    }
  }
  return info.hostname + ":" + std::to_string(info.port);
}

}  // namespace

AgentRecord Core::record_of(const AgentId& id, const AgentInfo& info) const {
  return AgentRecord{id,         info.hostname,        info.ip, info.port,
                     info.bytes, info.user_credential, "",      info.release};
}

void Core::refuse(const AgentSubscribe& event, Refused::Reason reason, const std::string& why) {
  effects_->push_back(ToAgent{event.stream, event.id, options_.leadership, Refused{reason, why}});
  effects_->push_back(CloseStream{event.stream, why});
  note(NoteLevel::warning, "rejected agent " + event.id.value + " at " + event.info.hostname + ":" +
                               std::to_string(event.info.port) + ": " + why);
}

Core::Agent& Core::add_agent(const AgentId& id) {
  const AgentKey key(++keys_made_);
  Agent& agent = agents_[key];
  agent.key = key;
  agent.id = id;
  agent.heard = now_;
  SYNOD_CHECK(agent_keys_.emplace(id, key).second);
  return agent;
}

void Core::on(const AgentSubscribe& event) {
  if (Violation broken = validate_agent(event)) {
    refuse(event, Refused::Reason::invalid, *broken);
    return;
  }
  if (!admits_credential(event)) {
    refuse(event, Refused::Reason::invalid,
           "it presented a user's credential (" + event.info.user_credential +
               "). Agents need a node certificate, from `synod tls init HOST`; without TLS they "
               "run as root or as the master's user");
    return;
  }
  if (is_down(event.info)) {
    refuse(event, Refused::Reason::invalid, "its machine is down for maintenance");
    return;
  }
  if (!event.id.empty()) {
    Agent* known = find(event.id);
    known != nullptr ? subscribe_known(*known, event) : subscribe_unknown(event.id, event);
    return;
  }
  // Without an id, from the address of one we know: it never heard that it was admitted, or it was
  // wiped. In the first case nothing can run there yet.
  const auto same = agent_addresses_.find({event.info.ip, event.info.port});
  if (same != agent_addresses_.end() && at(same->second).info->hostname == event.info.hostname) {
    Agent& agent = at(same->second);
    if (agent.tasks.empty() && agent.executors.empty()) {
      subscribe_known(agent, event);
      return;
    }
    if (agent.state == AgentState::connected) {
      disconnect(agent, "an agent without id came from its address");
    }
    remove_later(agent.id, Pending::Kind::remove);
  }
  remove_replaced(event.info);
  AgentId id;
  id.value = options_.master_id + "-S" + std::to_string(next_agent_++);
  Agent& agent = add_agent(id);
  agent.stream = event.stream;
  agent_streams_[event.stream] = agent.key;
  agent_addresses_[{event.info.ip, event.info.port}] = agent.key;
  agent.info = std::make_shared<const AgentInfo>(event.info);
  agent.registered_at = wall_;
  agent.waiting = event;
  Pending pending;
  pending.kind = Pending::Kind::admit;
  pending.agent = id;
  ask_registry(AdmitAgent{record_of(id, event.info)}, pending);
}

// An agent without an id stands where the registry has one that has not come back since the
// failover: that one never will, and what was launched on it is not left in doubt until its time
// is up, and for ever after. One that was given up there is listed no longer.
void Core::remove_replaced(const AgentInfo& info) {
  const auto [begin, end] = recovered_addresses_.equal_range({info.ip, info.port});
  for (auto it = begin; it != end; ++it) {
    const auto recovered = recovered_agents_.find(it->second);
    if (recovered != recovered_agents_.end() &&
        recovered->second.record.hostname == info.hostname) {
      remove_later(it->second, Pending::Kind::remove);
    }
  }
  std::erase_if(lost_agents_, [&](const auto& one) {
    const LostAgentRecord& lost = one.second.record;
    const bool replaced = !one.second.gone && lost.ip == info.ip && lost.port == info.port &&
                          lost.hostname == info.hostname && find(one.first) == nullptr;
    if (replaced) {
      drains_.erase(one.first);
      unknown_leases_renewed_ = std::max(unknown_leases_renewed_, one.second.leases_renewed);
      ask_registry(RemoveAgent{one.first, true}, {});
    }
    return replaced;
  });
}

void Core::subscribe_known(Agent& agent, const AgentSubscribe& event) {
  const AgentInfo& before = *agent.info;
  const bool moved = before.ip != event.info.ip || before.port != event.info.port ||
                     before.hostname != event.info.hostname;
  if (moved && agent.state == AgentState::connected && !agent.removal) {
    refuse(event, Refused::Reason::invalid,
           "agent " + agent.id.value + " is connected from " + before.hostname + ":" +
               std::to_string(before.port) + "; two agents share one id");
    return;
  }
  if (agent.state == AgentState::connected) {
    effects_->push_back(CloseStream{agent.stream, "the agent subscribed again"});
    disconnect(agent, "it subscribed again");
  }
  // An older subscription that still waits is superseded by this one.
  if (agent.waiting && agent.waiting->stream != event.stream) {
    agent_streams_.erase(agent.waiting->stream);
    effects_->push_back(CloseStream{agent.waiting->stream, "the agent subscribed again"});
  }
  agent.waiting = event;
  agent.stream = event.stream;
  agent_streams_[event.stream] = agent.key;
  if (agent.state == AgentState::disconnected && !agent.removal) {
    registered(agent);
  }
}

void Core::subscribe_unknown(const AgentId& id, const AgentSubscribe& event) {
  const auto recovered = recovered_agents_.find(id);
  if (recovered != recovered_agents_.end() && recovered->second.removal) {
    recovered->second.waiting = event;  // the registry's answer decides what it is then
    recovered_waiting_[event.stream] = id;
    return;
  }
  const auto lost = lost_agents_.find(id);
  if (lost != lost_agents_.end() && lost->second.gone) {
    refuse(event, Refused::Reason::gone, "agent " + id.value + " was marked gone");
    return;
  }
  const bool admitted = recovered != recovered_agents_.end();
  if (admitted) {
    const AgentRecord& record = recovered->second.record;
    if (record.ip != event.info.ip || record.release != event.info.release) {
      ask_registry(MarkReachable{record_of(id, event.info)}, {});
    }
    recovered_agents_.erase(recovered);
    agent_returned_at_ = now_;
  }
  Agent& agent = add_agent(id);
  agent.stream = event.stream;
  agent_streams_[event.stream] = agent.key;
  agent_addresses_[{event.info.ip, event.info.port}] = agent.key;
  agent.info = std::make_shared<const AgentInfo>(event.info);
  agent.registered_at = wall_;
  agent.waiting = event;
  if (admitted) {
    registered(agent);
    return;
  }
  agent.returns = true;
  Pending pending;
  pending.kind = Pending::Kind::admit;
  pending.agent = id;
  ask_registry(MarkReachable{record_of(id, event.info)}, pending);
}

// The registry holds the agent as admitted. Takes its waiting subscription, if its stream still
// stands.
void Core::registered(Agent& agent) {
  const bool first = agent.state == AgentState::admitting;
  if (!agent.waiting) {
    agent.state = AgentState::disconnected;  // its stream broke while the registry was asked
    ledger_.add_agent(agent.key, agent.info->total);
    allocate(allocator::AddAgent{
        agent.key, name_of(*agent.info), agent.info->total, {}, false, place_of(*agent.info)});
    keep_room(agent);
    set_silent(agent, true);
    watch_silence(agent);
    changed(agent);
    log_change(Change::Kind::agent_added, agent);
    return;
  }
  const AgentSubscribe report = *std::exchange(agent.waiting, std::nullopt);
  agent.state = AgentState::connected;
  agent.registered_by = report.stream;
  agent.heard = agent.pinged = now_;
  set_silent(agent, false);
  agent.accepts_tasks = report.accepts_tasks;
  agent.why_not = report.why_not;
  if (first) {
    agent.info = std::make_shared<const AgentInfo>(report.info);
    ledger_.add_agent(agent.key, report.info.total);
    allocate(allocator::AddAgent{
        agent.key, name_of(report.info), report.info.total, {}, false, place_of(report.info)});
    keep_room(agent);
    ++(report.id.empty() ? counters_.agents_registered : counters_.agents_reregistered);
  } else {
    take_info(agent, report);
    ++counters_.agents_reregistered;
  }
  if (!report.id.empty()) {
    agent.reregistered_at = wall_;
  }
  if (first) {
    log_change(Change::Kind::agent_added, agent);
  }
  keep_credential(agent);
  tell(agent, Registered{agent.id, silence_limit()});
  take_reports(agent, report);
  answer_reports(agent, report);
  update_offerable(agent);
  end_drained_tasks(agent);
  watch_silence(agent);
  set_timer(agent.next_ping, now_ + options_.agent_ping_timeout, TimerKind::ping,
            agent.key.value());
  changed(agent);
  note(NoteLevel::info, "agent " + agent.id.value + " at " + report.info.hostname + ":" +
                            std::to_string(report.info.port) + " registered with " +
                            to_string(report.info.total) + " and " +
                            std::to_string(report.tasks.size()) + " tasks");
}

void Core::take_info(Agent& agent, const AgentSubscribe& report) {
  const auto place = place_of(report.info);
  const bool attributes_changed = !(*place_of(*agent.info) == *place);
  // Not what it said before: operations have changed it since.
  const bool total_changed = !(ledger_.find(agent.key)->total == report.info.total);
  if (agent.info->ip != report.info.ip || agent.info->release != report.info.release) {
    ask_registry(MarkReachable{record_of(agent.id, report.info)}, {});
  }
  agent_addresses_.erase({agent.info->ip, agent.info->port});
  agent_addresses_[{report.info.ip, report.info.port}] = agent.key;
  agent.info = std::make_shared<const AgentInfo>(report.info);
  if (attributes_changed || total_changed) {
    ledger_.set_total(agent.key, report.info.total);
    allocate(allocator::UpdateAgent{agent.key, report.info.total, attributes_changed, place});
  }
}

std::shared_ptr<const allocator::Place> Core::place_of(const AgentInfo& info) const {
  const bool is_remote =
      !info.region.empty() && !options_.region.empty() && info.region != options_.region;
  return std::make_shared<const allocator::Place>(
      allocator::Place{info.hostname, info.region, info.zone, info.attributes, is_remote});
}

void Core::disconnect(Agent& agent, const std::string& why) {
  agent_streams_.erase(agent.stream);
  agent.stream = Stream();
  if (agent.waiting) {
    agent_streams_.erase(agent.waiting->stream);
    agent.waiting.reset();
  }
  changed(agent);
  if (agent.state != AgentState::connected) {
    return;
  }
  note(NoteLevel::info, "agent " + agent.id.value + " disconnected: " + why);
  agent.state = AgentState::disconnected;
  set_silent(agent, true);
  set_timer(agent.next_ping, Instant::max(), TimerKind::ping, agent.key.value());
  update_offerable(agent);
  watch_silence(agent);
}

bool Core::update_active(const Agent& agent) {
  const bool works = agent.state == AgentState::connected && !agent.silent && agent.accepts_tasks &&
                     !agent.removal;
  const auto drain = drains_.find(agent.id);
  allocator::SetAgentActive event{agent.key, works && drain == drains_.end()};
  if (works && drain != drains_.end() && !drain->second.ends_tasks) {
    if (const Framework* excepted = excepted_from_cordon(agent.id)) {
      event = {agent.key, true, excepted->key};
    }
  }
  allocate(event);
  return event.active && !event.only_for;
}

// Offers of an agent that is not to be offered are taken back.
void Core::update_offerable(Agent& agent) {
  if (!update_active(agent)) {
    const std::set<OfferKey> old = agent.offers;
    for (const OfferKey offer : old) {
      rescind(offer);
    }
  }
  changed(agent);
}

void Core::on(const AgentPong& event) { speaking(event.stream); }

void Core::on(const AgentAcceptsTasks& event) {
  Agent* agent = speaking(event.stream);
  if (agent == nullptr || agent->accepts_tasks == event.accepts) {
    return;
  }
  agent->accepts_tasks = event.accepts;
  agent->why_not = event.why_not;
  update_offerable(*agent);
  note(event.accepts ? NoteLevel::info : NoteLevel::warning,
       "agent " + agent->id.value +
           (event.accepts ? " accepts tasks again" : " accepts no tasks: " + event.why_not));
}

void Core::on(const AgentGoodbye& event) {
  if (const Agent* agent = speaking(event.stream)) {
    note(NoteLevel::info, "agent " + agent->id.value + " shuts down: " + event.message);
    remove_later(agent->id, Pending::Kind::remove);
  }
}

void Core::on(const MarkAgentGone& event) {
  const auto lost = lost_agents_.find(event.agent);
  if (find(event.agent) != nullptr || recovered_agents_.contains(event.agent) ||
      (lost != lost_agents_.end() && !lost->second.gone)) {
    remove_later(event.agent, Pending::Kind::gone);
  }
}

}  // namespace synod::master::core
