#include "orchestration/services/forecast/preemption_plan.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/requests.h"

namespace synod::services::forecast {
namespace {

constexpr std::size_t candidates_per_step = 100;
// A launch has reached the master within this time.
constexpr Duration launch_delay_max = Duration::seconds(1);

bool may_be_unknown(const core::Instance& instance, Instant asked_at) {
  return instance.phase == core::Phase::storing ||
         (instance.phase == core::Phase::launching &&
          instance.since + launch_delay_max > asked_at) ||
         (instance.phase == core::Phase::running && instance.since > asked_at);
}

placement::Request request_of_waiting(const core::Core& core, const core::Core::Entry& entry,
                                      const core::Instance& instance) {
  return core::request_for(core, entry, instance,
                           core::required_agent(core, entry, instance).agent_id);
}

}  // namespace

bool may_need_preemption(const core::Core& core) {
  if (core.queue().empty()) {
    return false;
  }
  const std::uint32_t highest = core.queue().positions().begin()->priority;
  return !core.nominees().empty() || std::ranges::any_of(core.apps(), [&](const auto& one) {
    return one.second.app.priority < highest && !one.second.tasks_on.empty();
  });
}

PreemptionPlan::PreemptionPlan(const core::Core& core, SnapshotPtr snapshot, std::uint64_t revision,
                               bool may_defer)
    : core_(core),
      snapshot_(std::move(snapshot)),
      revision_(revision),
      may_defer_(may_defer),
      budget_(core),
      unreviewed_(core::nominees_by_priority(core)) {
  std::ranges::reverse(unreviewed_);
}

bool PreemptionPlan::step(Instant now, std::optional<core::Preempt>* decided) {
  if (nodes_.size() < snapshot_->nodes.size()) {
    add_node();
    return true;
  }
  if (!unreviewed_.empty()) {
    *decided = review(unreviewed_.back(), now);
    unreviewed_.pop_back();
    return true;
  }
  const auto app = core_.apps().find(position_.app);
  if (app == core_.apps().end() ||
      app->second.waiting.lower_bound(index_) == app->second.waiting.end()) {
    return next_app();
  }
  const core::Core::Entry& entry = app->second;
  const core::Instance& instance = entry.instances.at(*entry.waiting.lower_bound(index_));
  if (search_ && (instance.index != index_ || search_->version != entry.app.version)) {
    search_.reset();
  }
  index_ = instance.index;
  if (instance.nomination || !core::may_preempt(entry, instance)) {
    ++index_;
    return true;
  }
  if (const Instant from = core::preempts_from(entry, instance); now < from) {
    retry_at_ = std::min(retry_at_, from);
    search_.reset();
    ++index_;
    return true;
  }
  const placement::Request request = request_of_waiting(core_, entry, instance);
  const placement::Query query{request, peers_, occupancy_, core_.matches()};
  if (!search_) {
    return begin_search(query);
  }
  if (continue_search(query)) {
    return true;
  }
  const std::optional<placement::Preemption> best = std::move(search_->best);
  search_.reset();
  if (best) {
    *decided = core::Preempt{now, position_.app, index_, nominate(*best, request)};
  } else if (const auto need = core::Need::of(entry.app); need && !entry.former) {
    hopeless_.push_back(*need);
  }
  // Where one fits nowhere the others do not either, unless each has an agent of its own.
  index_ = best || core::may_have_home(entry.app) || entry.app.global ? index_ + 1 : UINT32_MAX;
  return true;
}

void PreemptionPlan::add_node() {
  placement::Node& node = nodes_.emplace_back(snapshot_->nodes[nodes_.size()]);
  indices_[node.id] = agents_.size();
  Agent& agent = agents_.emplace_back();
  agent.is_stale = core_.occupancy().has_changed(node.id, revision_);
  for (const auto& [task, ports] : core_.occupancy().tasks_on(node.id)) {
    const auto [entry, instance] = core_.look_up(task);
    agent.is_stale = agent.is_stale || may_be_unknown(*instance, snapshot_->asked_at);
    if (instance->phase == core::Phase::stopping || instance->phase == core::Phase::leaving ||
        core::is_evicted(*instance) || budget_.has_taken(task)) {
      node.release(core::allocation_of(*entry, *instance));
    } else {
      occupancy_.add(task, node.id, node.host, ports,
                     core::host_ports_of(core::Core::ran(*entry, *instance)));
    }
  }
  agent.candidates = core::candidates_on(core_, node.id);
  std::erase_if(agent.candidates, [this](const auto& one) { return budget_.has_taken(one.task); });
  for (const placement::Candidate& candidate : agent.candidates) {
    lowest_ = std::min(lowest_, candidate.priority);
  }
  // Nothing tells us when a full agent is connected again.
  is_incomplete_ |=
      node.availability == placement::Availability::disconnected && !agent.candidates.empty();
}

std::optional<core::Preempt> PreemptionPlan::review(const core::Core::Place& nominee, Instant now) {
  if (!core_.nominees().contains(nominee)) {
    return std::nullopt;
  }
  const core::Core::Entry& entry = core_.apps().at(nominee.first);
  const core::Instance& instance = entry.instances.at(nominee.second);
  if (!instance.task_id.empty() || !instance.nomination) {
    return std::nullopt;
  }
  core::Preempt give_up{now, nominee.first, nominee.second, std::nullopt};
  const auto index = indices_.find(instance.nomination->agent_id);
  if (index == indices_.end()) {  // lost, or not registered with a new master yet
    return core_.occupancy().tasks_on(instance.nomination->agent_id).empty()
               ? std::optional(give_up)
               : std::nullopt;
  }
  const placement::Request request = request_of_waiting(core_, entry, instance);
  const placement::Peers peers =
      core::peers_of(entry, core::Core::definition(entry, instance.index), core_.machines());
  if (placement::check({request, peers, occupancy_, core_.matches()}, nodes_[index->second])) {
    if (!agents_[index->second].is_stale) {
      return give_up;
    }
    is_incomplete_ = true;
  }
  nodes_[index->second].hold(request);
  return std::nullopt;
}

bool PreemptionPlan::next_app() {
  const auto next = core_.queue().after(position_);
  if (!next || next->priority <= lowest_) {
    return false;
  }
  position_ = *next;
  search_.reset();
  index_ = UINT32_MAX;
  const core::Core::Entry& entry = core_.apps().at(position_.app);
  const core::App& app = core::Core::definition(entry, *entry.waiting.begin());
  const auto need = core::Need::of(app);
  const auto is_hopeless = [&](const core::Need& other) { return need->is_at_least(other); };
  if ((need && std::ranges::any_of(hopeless_, is_hopeless)) ||
      !core_.waits_for_quota(entry).empty()) {
    return true;
  }
  index_ = 0;
  peers_ = core::peers_of(entry, app, core_.machines());
  for (const std::uint32_t index : entry.waiting) {
    const auto& nomination = entry.instances.at(index).nomination;
    if (nomination && indices_.contains(nomination->agent_id)) {
      peers_.add(app.constraints, nodes_[indices_.at(nomination->agent_id)]);
    }
  }
  return true;
}

// False: the plan is deferred.
bool PreemptionPlan::begin_search(const placement::Query& query) {
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    const std::optional<placement::Rejection> rejection = placement::check(query, nodes_[i]);
    const bool is_unsure =
        rejection && agents_[i].is_stale && placement::is_lack_of_capacity(*rejection);
    is_incomplete_ = is_incomplete_ || is_unsure || (may_defer_ && !rejection);
    if (may_defer_ && (is_unsure || !rejection)) {
      return false;
    }
    if (!rejection) {
      hold(i, query.request);
      ++index_;
      return true;
    }
  }
  const core::Core::Entry& entry = core_.apps().at(position_.app);
  search_ = Search{entry.app.version, 0, std::nullopt,
                   core::purpose_of(entry, entry.instances.at(index_))};
  return true;
}

// False once all nodes were looked at.
bool PreemptionPlan::continue_search(const placement::Query& query) {
  Search& search = *search_;
  for (std::size_t work = 0; search.next < nodes_.size() && work < candidates_per_step;
       ++search.next) {
    const Agent& agent = agents_[search.next];
    work += 1 + agent.candidates.size();
    auto here = agent.is_stale ? std::nullopt
                               : placement::preempt_on(
                                     query, nodes_[search.next],
                                     budget_.rate(agent.candidates, query.request, search.purpose));
    if (here && (!search.best || here->cost < search.best->cost)) {
      search.best = std::move(here);
    }
  }
  return search.next < nodes_.size();
}

core::Nomination PreemptionPlan::nominate(const placement::Preemption& chosen,
                                          placement::Request request) {
  const std::size_t index = indices_.at(chosen.agent_id);
  placement::Node& node = nodes_[index];
  core::Nomination nomination{node.id, node.name, {}};
  for (const placement::Candidate& victim : chosen.victims) {
    nomination.victims.push_back(victim.task);
    budget_.take(victim.task);
    node.release(victim.allocation);
    occupancy_.remove(victim.task, node.id, node.host);
    std::erase_if(agents_[index].candidates,
                  [&](const auto& one) { return one.task == victim.task; });
  }
  hold(index, std::move(request));
  return nomination;
}

void PreemptionPlan::hold(std::size_t node, placement::Request request) {
  request.owner = "#" + std::to_string(++holds_made_);
  nodes_[node].hold(request);
  peers_.add(request.constraints, nodes_[node]);
}

}  // namespace synod::services::forecast
