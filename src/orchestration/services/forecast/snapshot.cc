#include "orchestration/services/forecast/snapshot.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/requests.h"

namespace synod::services::forecast {

Basis::Basis(const core::Core& core, SnapshotPtr snapshot)
    : snapshot_(std::move(snapshot)), apps_(core.apps().size()) {
  for (const auto& [name, entry] : core.apps()) {
    revision_ = std::max(revision_, entry.revision);
  }
}

bool Basis::is_same(const Basis& other) const {
  const auto is_same_node = [](const placement::Node& a, const placement::Node& b) {
    return a.id == b.id && a.availability == b.availability && a.unreserved == b.unreserved &&
           a.reserved == b.reserved && a.disks == b.disks && a.reservations == b.reservations &&
           *a.attributes == *b.attributes;
  };
  return snapshot_ != nullptr && other.snapshot_ != nullptr && apps_ == other.apps_ &&
         revision_ == other.revision_ &&
         std::ranges::equal(snapshot_->nodes, other.snapshot_->nodes, is_same_node);
}

placement::DryRun dry_run_of(const core::Core& core, const Snapshot& snapshot) {
  placement::PortClaims claims;
  for (const auto& [name, entry] : core.apps()) {
    if (!entry.removed) {
      core::claim_ports(entry.app, &claims);
    }
  }
  return {snapshot.nodes, core.occupancy(), core.matches(), std::move(claims)};
}

void stop_in(placement::DryRun* run, const core::Core::Entry& entry,
             const core::Instance& instance) {
  if (!instance.task_id.empty()) {
    run->release(instance.task_id, instance.agent_id, core::allocation_of(entry, instance));
  }
}

}  // namespace synod::services::forecast
