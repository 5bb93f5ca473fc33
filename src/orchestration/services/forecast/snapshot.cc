#include "orchestration/services/forecast/snapshot.h"

#include <utility>

#include "orchestration/services/core/requests.h"

namespace synod::services::forecast {

placement::DryRun dry_run_of(const core::Core& core, const Snapshot& snapshot) {
  placement::PortClaims claims;
  for (const auto& [name, entry] : core.apps()) {
    if (!entry.removed) {
      core::claim_ports(entry.app, &claims);
    }
  }
  return {snapshot.nodes, core.occupancy(), core.matches(), std::move(claims)};
}

// Records do not say what a task drew from a role's reservation. It counts as reserved only if the
// app uses nothing else.
void stop_in(placement::DryRun* run, const core::Core::Entry& entry,
             const core::Instance& instance) {
  if (instance.task_id.empty()) {
    return;
  }
  const placement::Request request = core::request_for(core::Core::ran(entry, instance), instance);
  placement::Allocation held;
  held.reservation = request.reservation;
  held.role = request.uses_unreserved ? "" : request.role;
  resources::Quantities& scalars = !held.reservation.empty() ? held.own
                                   : held.role.empty()       ? held.unreserved
                                                             : held.reserved;
  for (const resources::Quantity& resource : request.resources) {
    scalars.add(resource.name, resource.amount);
  }
  held.ports = instance.ports;
  if (!held.role.empty()) {
    held.reserved_ports.insert(held.ports.begin(), held.ports.end());
  }
  run->release(instance.task_id, instance.agent_id, held);
}

}  // namespace synod::services::forecast
