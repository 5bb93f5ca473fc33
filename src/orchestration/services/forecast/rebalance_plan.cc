#include "orchestration/services/forecast/rebalance_plan.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/failover/primary.h"
#include "orchestration/services/core/requests.h"

namespace synod::services::forecast {

std::string only_node_of(const core::Core::Entry& entry) {
  if (entry.removed || entry.former || entry.app.colocated || !core::is_service(entry.app) ||
      entry.tasks_on.size() != 1 || entry.tasks_on.begin()->second < 2) {
    return "";
  }
  const auto running = std::ranges::find_if(
      entry.instances, [](const auto& one) { return !one.second.task_id.empty(); });
  return running->second.agent_name;
}

RebalancePlan::RebalancePlan(const core::Core& core, const Snapshot& snapshot,
                             RebalanceLimits limits)
    : core_(core), run_(dry_run_of(core, snapshot)), limits_(std::move(limits)) {}

bool RebalancePlan::step() {
  if (moves_.size() >= limits_.moves_max) {
    return false;
  }
  if (moves_left_ > 0) {
    const auto app = core_.apps().find(app_);
    const bool has_moved =
        app != core_.apps().end() && app->second.revision == revision_ && move_one(app->second);
    moves_left_ = has_moved ? moves_left_ - 1 : 0;
    return true;
  }
  const auto next = core_.apps().upper_bound(app_);
  if (next == core_.apps().end()) {
    return false;
  }
  app_ = next->first;
  revision_ = next->second.revision;
  moves_left_ = load(next->second) ? limits_.moves_per_app_max : 0;
  return true;
}

// False: it stays as it is.
bool RebalancePlan::load(const core::Core::Entry& entry) {
  if (!core::can_move_now(entry) || limits_.skipped_apps.contains(app_)) {
    return false;
  }
  peers_ = {};
  unmoved_.clear();
  for (const auto& [index, instance] : entry.instances) {
    const placement::Node* node = run_.find(instance.agent_id);
    if (node == nullptr || node->availability == placement::Availability::disconnected) {
      return false;
    }
    peers_.add(entry.app.constraints, *node);
    if (!core::claims_primary(instance)) {  // a failover costs more than an uneven spread
      unmoved_[node->id].push_back(index);
    }
  }
  return true;
}

// The most crowded first. Agents of one zone that look alike to the constraints have the same
// targets, so one stands for all.
std::vector<const placement::Node*> RebalancePlan::sources() const {
  constexpr std::size_t per_zone_max = 8;
  const auto& constraints = core_.apps().at(app_).app.constraints;
  std::vector<std::pair<placement::Crowding, const placement::Node*>> all;
  all.reserve(unmoved_.size());
  for (const auto& [agent, instances] : unmoved_) {
    const placement::Node* node = run_.find(agent);
    all.emplace_back(placement::crowding_on(*node, peers_), node);
  }
  std::ranges::stable_sort(all, [](const auto& a, const auto& b) { return b.first < a.first; });
  std::map<std::string, std::set<std::vector<placement::Spread>>> kinds;  // by zone
  std::vector<const placement::Node*> nodes;
  for (const auto& [crowding, node] : all) {
    placement::Peers alone;
    alone.count_attributes(constraints, *node->attributes);
    auto& known = kinds[node->zone()];
    if (known.size() < per_zone_max && known.insert(std::move(alone.by_constraint)).second) {
      nodes.push_back(node);
    }
  }
  return nodes;
}

bool RebalancePlan::move_one(const core::Core::Entry& entry) {
  const auto is_skipped = [this](const placement::Node& node) {
    return limits_.skipped_agents.contains(node.id) ||
           limits_.skipped_targets.contains({app_, node.id});
  };
  for (const placement::Node* source : sources()) {
    std::vector<std::uint32_t>& there = unmoved_.at(source->id);
    const core::Instance& instance = entry.instances.at(there.back());
    placement::Request request = core::request_for(entry.app, instance);
    peers_.remove(request.constraints, *source);
    const placement::Crowding now = placement::crowding_on(*source, peers_);
    // Most instances cannot do better, and a search may look at every node.
    const placement::Node* target = now > run_.least_crowding(peers_)
                                        ? run_.select(request, peers_, {is_skipped, true})
                                        : nullptr;
    if (target == nullptr || placement::crowding_on(*target, peers_) >= now) {
      peers_.add(request.constraints, *source);
      continue;
    }
    request.required_agent = target->id;
    run_.place(request, &peers_);
    moves_.push_back({app_, instance.index, source->name, target->name, target->id});
    // Moves of other apps run beside this one, so what it frees is not theirs yet.
    if (limits_.moves_per_app_max > 1) {
      stop_in(&run_, entry, instance);
    }
    there.pop_back();
    if (there.empty()) {
      unmoved_.erase(source->id);
    }
    return true;
  }
  return false;
}

}  // namespace synod::services::forecast
