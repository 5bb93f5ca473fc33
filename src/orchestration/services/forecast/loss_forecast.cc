#include "orchestration/services/forecast/loss_forecast.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/eviction/at_most_once.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/replicated.h"

namespace synod::services::forecast {
namespace {

// It has a task, and would get another one if that were lost.
bool is_wanted(const core::Core::Entry& entry, const core::Instance& instance) {
  return !instance.task_id.empty() && entry.places.contains(instance.index) &&
         !instance.ends_for_good;
}

}  // namespace

const char* to_string(Fate fate) {
  switch (fate) {
    case Fate::restarted: return "restarted";
    case Fate::dropped: return "dropped";
    case Fate::no_capacity: return "no_capacity";
    case Fate::excluded: return "excluded";
    case Fate::bound: return "bound";
  }
  return "";
}

namespace {

// As core::LostNodes decides.
bool is_replaced_empty(const core::Core::Entry& entry, const AgentIds& lost) {
  if (entry.app.replaces_lost_after == Duration()) {
    return false;
  }
  std::size_t healthy = 0;
  for (const auto& [index, instance] : entry.instances) {
    if (!entry.places.contains(index) || lost.contains(instance.home) ||
        instance.home_watch.is_lost) {
      continue;
    }
    if (!core::Core::is_good(entry, instance)) {
      return false;
    }
    ++healthy;
  }
  return 2 * healthy + 1 > entry.places.size();
}

}  // namespace

bool AppLoss::stays_down() const {
  return goes_down() &&
         !std::ranges::contains(instances, Fate::restarted, &DisplacedInstance::fate);
}

bool AppLoss::is_restored() const {
  return volumes.empty() && std::ranges::all_of(instances, [](const DisplacedInstance& one) {
           return forecast::is_restored(one.fate);
         });
}

bool Loss::is_restored() const {
  return std::ranges::all_of(apps, [](const auto& one) { return one.second.is_restored(); });
}

LossForecast::LossForecast(const core::Core& core, SnapshotPtr snapshot, std::vector<AgentIds> lost)
    : core_(core),
      snapshot_(std::move(snapshot)),
      lost_(std::move(lost)),
      occupancy_(core.occupancy()),
      budget_(core) {}

bool LossForecast::step() {
  if (indexed_) {
    if (const auto next = core_.apps().upper_bound(*indexed_); next != core_.apps().end()) {
      indexed_ = next->first;
      index(next->second);
    } else {
      indexed_.reset();
      copy_nodes();
    }
  } else if (priorities_.size() > 1 && candidates_.size() < nodes_.nodes().size()) {
    candidates_.push_back(core::candidates_on(core_, nodes_.nodes()[candidates_.size()].id));
  } else if (!touched_.empty()) {
    if (const Entry* entry = find(touched_.extract(touched_.begin()).value())) {
      displace(*entry);
    }
  } else if (!line_.empty()) {
    auto turn = line_.extract(line_.begin());
    std::deque<std::size_t>& waiting = queues_.at(turn.mapped()).waiting;
    attempt({{turn.key(), turn.mapped()}, waiting.front()}, Attempt::on_free_capacity);
    waiting.pop_front();
    if (!waiting.empty()) {
      line_.insert(std::move(turn));
    }
  } else if (!preemptors_.empty()) {
    attempt(preemptors_.extract(preemptors_.begin()).value(), Attempt::by_preemption);
  } else if (std::exchange(needs_round_, false)) {
    begin_round();
  } else if (!queues_.empty()) {
    if (lost_.size() == 1) {
      doubts_.emplace(core_, *snapshot_, lost(), losses_.back(), victim_sites_.size());
    }
    undo();
  } else if (doubts_) {
    if (!doubts_->step()) {
      losses_.back().uncertain = doubts_->uncertain();
      doubts_.reset();
    }
  } else if (losses_.size() < lost_.size()) {
    begin_loss();
  } else {
    return false;
  }
  return true;
}

const LossForecast::Entry* LossForecast::find(const std::string& app) const {
  const auto found = core_.apps().find(app);
  return found == core_.apps().end() || found->second.removed ? nullptr : &found->second;
}

void LossForecast::index(const Entry& entry) {
  if (entry.removed) {
    return;
  }
  core::claim_ports(entry.app, &claims_);
  priorities_.insert(entry.app.priority);
  for (const auto& [agent, count] : entry.tasks_on) {
    apps_on_[agent].insert(entry.app.name);
  }
  if (entry.app.keeps == core::Keeps::volumes) {
    for (const auto& [number, instance] : entry.instances) {
      apps_on_[instance.home].insert(entry.app.name);
    }
  }
  if (const std::string ensemble = core::ensemble_of(entry.app); !ensemble.empty()) {
    members_[ensemble].push_back(entry.app.name);
  }
}

// A choice ends sooner if it need not look for a node in a zone that is gone.
void LossForecast::copy_nodes() {
  nodes_ = {};
  for (const placement::Node& node : snapshot_->nodes) {
    if (lost_.size() != 1 || !lost_.front().contains(node.id)) {
      nodes_.add(node, occupancy_.tasks_on(node.id).size());
    }
  }
}

void LossForecast::begin_loss() {
  losses_.emplace_back();
  budget_ = core::EvictionBudget(core_);
  for (const std::string& agent : lost()) {
    if (const auto apps = apps_on_.find(agent); apps != apps_on_.end()) {
      touched_.insert(apps->second.begin(), apps->second.end());
    }
  }
}

void LossForecast::displace(const Entry& entry) {
  const std::string ensemble = core::ensemble_of(entry.app);
  if (!ensemble.empty() && !losses_.back().ensembles.contains(ensemble)) {
    count_members(ensemble);
  }
  const volumes::Replication* copies = core::replication_of(core_, entry.app);
  const bool has_standby =
      copies != nullptr && !copies->standby.id.empty() && !lost().contains(copies->standby.id);
  // The other members of a quorum have the same data.
  const bool has_only_copy =
      !has_standby && entry.app.keeps == core::Keeps::volumes &&
      !is_replaced_empty(entry, lost()) &&
      (ensemble.empty() || !losses_.back().ensembles.at(ensemble).keeps_quorum());
  AppLoss loss;
  Queue queue;
  for (const auto& [number, instance] : entry.instances) {
    if (has_only_copy && lost().contains(instance.home)) {
      loss.volumes.push_back(core::place_of(number));
    }
    if (instance.task_id.empty()) {
      continue;
    }
    const bool is_ready = core::Core::is_good(entry, instance);
    loss.ready += is_ready ? 1 : 0;
    if (!lost().contains(instance.agent_id)) {
      loss.ready_left += is_ready ? 1 : 0;
      const auto node = nodes_.find(instance.agent_id);
      if (node && instance.version == entry.app.version) {
        queue.peers.add(entry.app.constraints, nodes_.nodes()[*node]);
      } else {
        ++queue.peers.outdated_by_agent[instance.agent_id];
      }
      continue;
    }
    if (!candidates_.empty()) {  // else nothing can be preempted
      budget_.take(instance.task_id);
    }
    // Agents of one machine share its published ports.
    occupancy_.remove(instance.task_id, instance.agent_id, instance.host);
    ended_.push_back({instance.task_id, instance.agent_id, instance.host, instance.ports,
                      core::host_ports_of(core::Core::ran(entry, instance))});
    if (is_wanted(entry, instance)) {
      queue.unplaced.push_back(loss.instances.size());
      loss.instances.push_back({number, instance.agent_name});
      needs_round_ = true;
    }
  }
  queues_[entry.app.name] = std::move(queue);
  losses_.back().apps[entry.app.name] = std::move(loss);
}

void LossForecast::count_members(const std::string& ensemble) {
  EnsembleLoss& loss = losses_.back().ensembles[ensemble];
  for (const std::string& app : members_[ensemble]) {
    const Entry* member = find(app);
    if (member == nullptr) {
      continue;
    }
    ++loss.members;
    for (const auto& [number, instance] : member->instances) {
      member_agents_[ensemble].insert(instance.agent_id);
      loss.left +=
          core::Core::is_good(*member, instance) && !lost().contains(instance.agent_id) ? 1 : 0;
    }
  }
}

DisplacedInstance& LossForecast::displaced(const Waiter& who) {
  return losses_.back().apps.at(who.position.app).instances.at(who.displaced);
}

void LossForecast::begin_round() {
  for (auto& [app, queue] : queues_) {
    const std::vector<std::size_t> unplaced = std::exchange(queue.unplaced, {});
    queue.waiting.assign(unplaced.begin(), unplaced.end());
    if (const Entry* entry = find(app); !unplaced.empty()) {
      line_.emplace(entry == nullptr ? 0 : entry->app.priority, app);
    }
  }
}

void LossForecast::attempt(const Waiter& who, Attempt how) {
  DisplacedInstance& one = displaced(who);
  const Entry* entry = find(who.position.app);
  if (entry == nullptr || !entry->instances.contains(one.index)) {
    one.fate = Fate::dropped;  // since the forecast began
  } else {
    place(*entry, entry->instances.at(one.index), who, how);
  }
}

// As Core::begin_anew() decides. nullopt: the instance looks for another agent.
std::optional<LossForecast::Verdict> LossForecast::without_placement(
    const Entry& entry, const core::Instance& instance, const std::string& required) const {
  const core::App& app = entry.app;
  if (!lost().contains(instance.agent_id)) {  // it is preempted
    return !core::survives_eviction(app)
               ? std::optional(
                     Verdict{Fate::no_capacity, "its restart policy allows no second run"})
               : std::nullopt;
  }
  if (app.global) {
    return Verdict{Fate::dropped, ""};
  }
  if (const std::string ensemble = core::ensemble_of(app); !ensemble.empty()) {
    const auto loss = losses_.back().ensembles.find(ensemble);
    return loss != losses_.back().ensembles.end() && loss->second.keeps_quorum()
               ? std::nullopt
               : std::optional(Verdict{Fate::bound, "its ensemble has no quorum to replace it"});
  }
  if (core::replication_of(core_, app) != nullptr) {
    return required.empty() || lost().contains(required)
               ? std::optional(Verdict{Fate::bound, "no current copy of its volumes would remain"})
               : std::nullopt;
  }
  if (app.keeps == core::Keeps::volumes && !instance.home.empty() &&
      !is_replaced_empty(entry, lost())) {
    return Verdict{Fate::bound, "its volumes are on " + instance.agent_name};
  }
  if (core::runs_at_most_once(app)) {
    return Verdict{Fate::bound, "its restart policy allows no second run"};
  }
  if (app.stable_identity && app.stops_after == Duration()) {
    return Verdict{Fate::bound, "it has a stable identity, and no stopAfterSeconds"};
  }
  if (app.forbids_overlap && app.stops_after == Duration()) {
    return Verdict{Fate::bound, "its job forbids overlap, and has no stopAfterSeconds"};
  }
  if (app.replaced_after == core::never && !app.stable_identity) {
    return Verdict{Fate::bound, "its unreachableStrategy is disabled"};
  }
  if (lost().contains(required)) {
    return Verdict{Fate::bound, app.colocated ? "the volumes of its group are on a lost agent"
                                              : "a volume that it reads is on a lost agent"};
  }
  return std::nullopt;
}

// Colocated apps leave an agent together once all of them are lost or preempted, unless one of
// them has volumes there.
std::string LossForecast::required_agent(const Entry& entry, const core::Instance& instance) const {
  if (const auto* copies = core::replication_of(core_, entry.app)) {
    return (lost().contains(copies->primary.id) ? copies->standby : copies->primary).id;
  }
  std::string agent = core::required_agent(core_, entry, instance).agent_id;
  if (agent.empty() || core::bound_volume(core_, entry, instance) != nullptr ||
      (!lost().contains(agent) && !entry.app.colocated)) {
    return agent;
  }
  const std::string group = core::group_of(entry.app.name);
  const auto stays = [&](const auto& other) {
    const core::App& app = other.second.app;
    return app.colocated && !other.second.removed && core::group_of(app.name) == group &&
           std::ranges::any_of(other.second.instances, [&](const auto& one) {
             return (app.keeps == core::Keeps::volumes && one.second.home == agent) ||
                    (!lost().contains(agent) &&
                     occupancy_.tasks_on(agent).contains(one.second.task_id));
           });
  };
  if (entry.app.colocated && std::any_of(core::begin_below(core_.apps(), group),
                                         core::end_below(core_.apps(), group), stays)) {
    return agent;
  }
  const auto chosen = group_agents_.find(group);
  return chosen == group_agents_.end() ? "" : chosen->second;
}

void LossForecast::place(const Entry& entry, const core::Instance& instance, const Waiter& who,
                         Attempt how) {
  const core::App& app = core::Core::definition(entry, instance.index);
  const std::string required = required_agent(entry, instance);
  DisplacedInstance& one = displaced(who);
  if (const std::optional<Verdict> verdict = without_placement(entry, instance, required)) {
    std::tie(one.fate, one.reason) = std::tie(verdict->fate, verdict->reason);
    return;
  }
  core::Instance fresh;
  fresh.index = instance.index;
  fresh.generation =
      app.replaces_lost_after == Duration() ? 0 : INT64_MAX;   // none that is set aside
  const bool is_victim = !lost().contains(instance.agent_id);  // it returns to its volumes
  placement::Request request =
      core::request_for(core_, entry, is_victim ? instance : fresh, required);
  request.overrides_cordon = core::replication_followed(core_, app) != nullptr;
  // A member is pinned to its agent. Another one takes its place, on an agent that has none.
  AgentIds* members = nullptr;
  if (const std::string ensemble = core::ensemble_of(app); !ensemble.empty()) {
    members = &member_agents_[ensemble];
    request.constraints = {};
    request.reservation.clear();
  }
  const auto is_unusable = [&](const placement::Node& node) {
    return lost().contains(node.id) || (members != nullptr && members->contains(node.id));
  };
  const placement::Avoidance avoidance{is_unusable, true};
  Queue& queue = queues_.at(entry.app.name);
  const placement::Query query{request, queue.peers, occupancy_, core_.matches()};
  const bool is_plain = required.empty() && members == nullptr && core::Need::of(app);
  const Size size(core::Need::of(app).value_or(core::need_of(app)), entry.app.priority);
  const bool is_hopeless = is_plain && hopeless_.contains(size);
  const auto free = is_hopeless ? std::nullopt : nodes_.select(query, avoidance).node;
  if (how == Attempt::by_preemption) {
    // What an earlier victim has left over is given out in the next round.
    if (free) {
      preemptors_.clear();
      return;
    }
    if (is_plain && futile_.contains(size)) {
      return;
    }
    if (const auto freed = preempt(entry, query, avoidance)) {
      std::erase(queue.unplaced, who.displaced);
      occupy(entry, who, *freed, query);
    } else if (is_plain) {
      futile_.insert(size);
    }
  } else if (free) {
    occupy(entry, who, *free, query);
  } else {
    const Verdict verdict = is_hopeless ? hopeless_.at(size) : why_unplaced(query, avoidance);
    std::tie(one.fate, one.reason) = std::tie(verdict.fate, verdict.reason);
    if (is_plain) {
      hopeless_.emplace(size, verdict);
    }
    queue.unplaced.push_back(who.displaced);
    if (core::may_preempt(entry, instance) && request.priority > *priorities_.begin()) {
      preemptors_.insert(who);
    }
  }
}

void LossForecast::occupy(const Entry& entry, const Waiter& who, std::size_t index,
                          const placement::Query& query) {
  placed_.push_back(
      {who, index, "#" + std::to_string(placed_.size()), nodes_.take(index, query, claims_)});
  const Placed& placed = placed_.back();
  const placement::Node& node = nodes_.nodes()[index];
  occupancy_.add(placed.task, node.id, node.host, placed.allocation.ports, query.request.ports);
  queues_.at(entry.app.name).peers.add(query.request.constraints, node);
  DisplacedInstance& one = displaced(who);
  one.fate = Fate::restarted;
  one.to = node.name;
  one.reason.clear();
  if (const std::string ensemble = core::ensemble_of(entry.app); !ensemble.empty()) {
    member_agents_[ensemble].insert(node.id);
    return;
  }
  if (entry.app.colocated) {
    group_agents_.emplace(core::group_of(entry.app.name), node.id);
  }
  // The youngest are preempted first. One that its app needs may be ready, and safe, by then.
  if (!candidates_.empty() && budget_.of(entry).ready() >= entry.app.min_available) {
    const placement::Harm harm = !core::survives_eviction(entry.app) ? placement::Harm::lost_run
                                 : core::is_service(entry.app) && entry.places.size() == 1
                                     ? placement::Harm::outage
                                     : placement::Harm::none;
    candidates_[index].insert(candidates_[index].begin(),
                              {placed.task, entry.app.priority, placed.allocation, harm});
  }
}

std::optional<std::size_t> LossForecast::preempt(const Entry& entry, const placement::Query& query,
                                                 const placement::Avoidance& avoidance) {
  if (candidates_.empty() || query.request.priority <= *priorities_.begin()) {
    return std::nullopt;
  }
  const placement::Preemption::Cost least =
      placement::Preemption::Cost::least(*priorities_.begin());
  std::optional<placement::Preemption> best;
  std::size_t where = 0;
  for (std::size_t i = 0; i < candidates_.size() && (!best || least < best->cost); ++i) {
    const placement::Node& node = nodes_.nodes()[i];
    std::vector<placement::Candidate> left;
    for (const placement::Candidate& one : candidates_[i]) {
      if (one.priority < query.request.priority &&
          occupancy_.tasks_on(node.id).contains(one.task)) {
        left.push_back(one);
      }
    }
    auto here = left.empty() || avoidance.avoids(node)
                    ? std::nullopt
                    : placement::preempt_on(
                          query, node,
                          budget_.rate(std::move(left), query.request, core::Purpose::required));
    if (here && (!best || here->cost < best->cost)) {
      best = std::move(here);
      where = i;
    }
  }
  if (!best) {
    return std::nullopt;
  }
  for (const placement::Candidate& victim : best->victims) {
    evict(where, victim, entry.app.name);
  }
  return where;
}

// The victim waits for the next round.
void LossForecast::evict(std::size_t node, const placement::Candidate& victim,
                         const std::string& by) {
  has_preempted_ = needs_round_ = true;
  hopeless_.clear();
  futile_.clear();
  budget_.take(victim.task);
  nodes_.release(node, victim.allocation);
  const placement::Node& agent = nodes_.nodes()[node];
  occupancy_.remove(victim.task, agent.id, agent.host);
  if (const auto placed = std::ranges::find(placed_, victim.task, &Placed::task);
      placed != placed_.end()) {
    victim_sites_.emplace(placed->who.position.app, node);
    take_back(*placed);
    return;
  }
  const auto [entry, instance] = core_.look_up(victim.task);
  if (instance == nullptr) {
    return;  // it has ended since the forecast began
  }
  ended_.push_back({victim.task, agent.id, agent.host, instance->ports,
                    core::host_ports_of(core::Core::ran(*entry, *instance))});
  const std::string& app = entry->app.name;
  victim_sites_.emplace(app, node);
  if (!queues_.contains(app)) {
    displace(*entry);
  }
  AppLoss& loss = losses_.back().apps.at(app);
  Queue& queue = queues_.at(app);
  loss.ready_left -= loss.ready_left != 0 && core::Core::is_good(*entry, *instance) ? 1 : 0;
  if (instance->version == entry->app.version && queue.peers.by_agent.contains(agent.id)) {
    queue.peers.by_constraint.resize(entry->app.constraints.size());
    queue.peers.remove(entry->app.constraints, agent);
  }
  if (!is_wanted(*entry, *instance)) {
    return;
  }
  queue.unplaced.push_back(loss.instances.size());
  loss.instances.push_back({instance->index, agent.name, Fate::restarted, "", "", by});
}

// An instance that has just been restarted is preempted.
void LossForecast::take_back(const Placed& placed) {
  Queue& queue = queues_.at(placed.who.position.app);
  DisplacedInstance& one = displaced(placed.who);
  one.to.clear();
  queue.unplaced.push_back(placed.who.displaced);
  if (const Entry* entry = find(placed.who.position.app)) {
    const core::App& app = core::Core::definition(*entry, one.index);
    queue.peers.by_constraint.resize(app.constraints.size());
    queue.peers.remove(app.constraints, nodes_.nodes()[placed.node]);
  }
}

LossForecast::Verdict LossForecast::why_unplaced(const placement::Query& query,
                                                 const placement::Avoidance& avoidance) const {
  const bool wants_reason = lost_.size() == 1;
  Verdict verdict{Fate::excluded, ""};
  std::vector<placement::RejectedNode> rejected;
  for (const placement::Node& node : nodes_.nodes()) {
    auto rejection = avoidance.avoids(node) ? std::nullopt : placement::check(query, node);
    if (rejection && placement::is_lack_of_capacity(*rejection)) {
      verdict.fate =
          core_.has(PlantedBug::forecast_too_optimistic) ? Fate::restarted : Fate::no_capacity;
      if (!wants_reason) {
        break;
      }
    }
    if (rejection && wants_reason) {
      rejected.push_back({node.id, node.name, std::move(*rejection)});
    }
  }
  if (wants_reason) {
    verdict.reason = placement::describe(std::move(rejected));
    verdict.reason = verdict.reason.empty() ? "no agent is left for it" : verdict.reason;
  }
  return verdict;
}

void LossForecast::undo() {
  for (const Placed& one : std::exchange(placed_, {})) {
    const placement::Node& node = nodes_.nodes()[one.node];
    occupancy_.remove(one.task, node.id, node.host);
    nodes_.release(one.node, one.allocation);
    if (!candidates_.empty()) {
      std::erase_if(candidates_[one.node],
                    [&](const auto& other) { return other.task == one.task; });
    }
  }
  for (const Ended& one : std::exchange(ended_, {})) {
    occupancy_.add(one.task, one.agent_id, one.host, one.ports, one.requested);
  }
  if (std::exchange(has_preempted_, false)) {
    copy_nodes();
  }
  std::erase_if(losses_.back().apps, [](const auto& one) {
    return one.second.instances.empty() && one.second.volumes.empty();
  });
  queues_.clear();
  victim_sites_.clear();
  group_agents_.clear();
  member_agents_.clear();
  hopeless_.clear();
  futile_.clear();
}

}  // namespace synod::services::forecast
