#include "orchestration/services/forecast/rebalancer.h"

#include <algorithm>
#include <utility>

namespace synod::services::forecast {

namespace {

// Whether two of its instances share a node or a zone.
bool shares_a_failure(const core::Core::Entry& entry, const core::Machines& machines) {
  if (entry.tasks_on.size() < entry.places.size()) {
    return true;
  }
  std::set<std::string> zones;
  return machines.has_zones() && std::ranges::any_of(entry.tasks_on, [&](const auto& agent) {
           const std::string zone = machines.zone_of(agent.first);
           return zone.empty() || !zones.insert(zone).second;
         });
}

}  // namespace

void Rebalancer::request() {
  if (!std::exchange(is_requested_, true)) {
    paused_.clear();
    probations_.clear();
    avoided_.clear();
    outcomes_.clear();
  }
}

void Rebalancer::hear_agents(const std::string& digest) {
  if (std::exchange(agents_digest_, digest) != digest || digest.empty()) {
    reviewed_ = at_rest_ = std::nullopt;
  }
}

void Rebalancer::avoid_target(const PlannedMove& move, Instant now) {
  Backoff& backoff = avoided_[{move.app, move.to_id}];
  if (backoff.until <= now) {  // else several moves have failed together
    backoff.pause = std::clamp(backoff.pause * 2, retry_pause, avoidance_max);
    backoff.until = now + backoff.pause;
  }
}

// A moved instance begins with no restarts.
void Rebalancer::review_probations(const core::Core& core, Instant now) {
  std::erase_if(avoided_,
                [now](const auto& one) { return one.second.until + avoidance_max <= now; });
  std::erase_if(probations_, [&](const Probation& one) {
    const auto app = core.apps().find(one.move.app);
    if (one.until < now || app == core.apps().end() ||
        !app->second.instances.contains(one.move.index)) {
      return true;
    }
    if (app->second.instances.at(one.move.index).restarts == 0) {
      return false;
    }
    avoid_target(one.move, now);
    for (Outcome& outcome : outcomes_) {
      outcome.succeeded &= outcome.move.app != one.move.app || outcome.move.index != one.move.index;
    }
    return true;
  });
}

bool Rebalancer::review(const core::Core& core, bool is_automatic, Instant now) {
  std::erase_if(paused_, [now](const auto& one) { return one.second <= now; });
  std::erase_if(started_, [&](const auto& one) {
    const PlannedMove& move = one.second;
    const auto app = core.apps().find(move.app);
    if (app == core.apps().end()) {
      return true;
    }
    const core::Core::Entry& entry = app->second;
    if (core::Core::is_relocating(entry)) {
      return false;
    }
    const auto instance = entry.instances.find(move.index);
    const bool succeeded =
        instance != entry.instances.end() && instance->second.agent_id == move.to_id;
    if (succeeded) {
      probations_.push_back({move, now + probation_time});
    } else {
      avoid_target(move, now);
      paused_[move.app] = now + retry_pause;
    }
    if (is_requested_) {
      outcomes_.push_back({move, succeeded});
    }
    return true;
  });
  review_probations(core, now);
  if (!is_automatic && !is_requested_) {
    active_.clear();
    at_rest_.reset();
    return false;
  }
  if (!is_requested_ && at_rest_ == core.revision()) {
    return false;
  }
  reviewed_ = core.revision();
  moving_ = 0;
  bool may_be_crowded = false;
  for (const auto& [name, entry] : core.apps()) {
    moving_ += entry.move || started_.contains(name) ? 1 : 0;
    may_be_crowded =
        may_be_crowded || (core::is_movable(entry.app) && shares_a_failure(entry, core.machines()));
  }
  if (!may_be_crowded && !is_requested_) {
    active_.clear();  // unwatched nodes are not known to be steady
    return false;
  }
  return moving_ < concurrent_max;
}

RebalanceLimits Rebalancer::limits(const Snapshot& snapshot, Instant now) {
  RebalanceLimits limits{concurrent_max - std::min(moving_, concurrent_max), 1};
  std::map<std::string, Watch> active;
  for (const placement::Node& node : snapshot.nodes) {
    if (node.availability != placement::Availability::active) {
      continue;
    }
    Watch watch{snapshot.registered_at.at(node.id), now};
    if (const auto before = active_.find(node.id);
        before != active_.end() && before->second.registered_at == watch.registered_at) {
      watch = before->second;
    }
    active[node.id] = watch;
    if (!is_requested_ && now - watch.since < steady_time) {
      limits.skipped_agents.insert(node.id);
    }
  }
  active_ = std::move(active);
  for (const auto& [app, until] : paused_) {
    limits.skipped_apps.insert(app);
  }
  for (const auto& [app, move] : started_) {
    limits.skipped_apps.insert(app);
  }
  for (const auto& [target, backoff] : avoided_) {
    if (now < backoff.until) {
      limits.skipped_targets.insert(target);
    }
  }
  if (is_requested_ || moving_ != 0 || !limits.skipped_targets.empty() ||
      !limits.skipped_agents.empty() || !paused_.empty()) {
    reviewed_.reset();  // time alone may make a move possible
  }
  return limits;
}

void Rebalancer::started(const std::vector<PlannedMove>& moves) {
  for (const PlannedMove& move : moves) {
    started_[move.app] = move;
  }
  at_rest_ = moves.empty() ? reviewed_ : std::nullopt;
  is_requested_ = is_requested_ && (!started_.empty() || moving_ != 0);
}

}  // namespace synod::services::forecast
