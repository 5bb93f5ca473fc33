#include "orchestration/services/explain/diagnoses.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/core/requests.h"

namespace synod::services {

void Diagnoses::use(const forecast::SnapshotPtr& snapshot) {
  if (snapshot != snapshot_) {
    snapshot_ = snapshot;
    known_.clear();
    budgeted_.reset();
  }
}

std::size_t Diagnoses::active_agents() const {
  return snapshot_ == nullptr ? 0
                              : static_cast<std::size_t>(std::ranges::count(
                                    snapshot_->nodes, placement::Availability::active,
                                    &placement::Node::availability));
}

const std::vector<placement::RejectedNode>* Diagnoses::of(const core::Core::Entry& entry,
                                                          const core::Instance& instance) {
  constexpr std::size_t checks_max = 50'000;
  // The master's view is up to 100 ms old, and may still count the instance's last task.
  constexpr Duration view_lag = Duration::millis(200);
  if (snapshot_ == nullptr || snapshot_->asked_at - instance.since < view_lag) {
    return nullptr;
  }
  const core::App& app = core::Core::definition(entry, instance.index);
  const bool is_alike = !app.global && !core::may_have_home(app);
  Key key(app.name, entry.revision, app.version, is_alike ? 0 : instance.index);
  auto found = known_.find(key);
  if (found == known_.end()) {
    if (known_.size() * snapshot_->nodes.size() > checks_max) {
      return nullptr;
    }
    const placement::Request request = core::request_for(
        core_, entry, instance, core::required_agent(core_, entry, instance).agent_id);
    const placement::Peers peers = core::peers_of(entry, app, core_.machines());
    const placement::Query query{request, peers, core_.occupancy(), core_.matches()};
    found = known_.emplace(std::move(key), placement::diagnose(query, snapshot_->nodes)).first;
  }
  return found->second ? &*found->second : nullptr;
}

const core::App* Diagnoses::protected_app(const core::App& waiting,
                                          const std::vector<placement::RejectedNode>& nodes) {
  if (!budgeted_) {
    budgeted_.emplace();
    for (const auto& [name, entry] : core_.apps()) {
      if (entry.app.min_available != 0) {
        budgeted_->push_back(name);
      }
    }
  }
  for (const std::string& name : *budgeted_) {
    const auto found = core_.apps().find(name);
    if (found == core_.apps().end() || found->second.app.priority >= waiting.priority ||
        core::overrides_minimum(core_, found->second.app, waiting.priority)) {
      continue;
    }
    const core::Availability available(core_, found->second, {});
    for (const placement::RejectedNode& node : nodes) {
      const auto here = std::ranges::count_if(found->second.instances, [&](const auto& one) {
        return one.second.agent_id == node.id && available.counts(one.second.task_id);
      });
      if (here != 0 && placement::is_lack_of_capacity(node.rejection) &&
          available.ready() - here < available.minimum(core::Purpose::required)) {
        return &found->second.app;
      }
    }
  }
  return nullptr;
}

}  // namespace synod::services
