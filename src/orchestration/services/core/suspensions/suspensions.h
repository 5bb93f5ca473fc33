// Instances that an operation keeps stopped. The app does not change: they keep their places, and
// rest there. Scaling and updates are accepted meanwhile, and take effect afterwards.
//
// Purity  Functions of one entry.
#pragma once

#include <optional>

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// One whose operation is under way, if there are several; nullptr if there is none.
const Suspension* suspension_of(const Core::Entry& entry, std::uint32_t index);
inline bool is_suspended(const Core::Entry& entry, std::uint32_t index) {
  return !entry.suspensions.empty() && suspension_of(entry, index) != nullptr;
}
// After its suspension it can start nowhere else. A persistent volume has a reservation for that.
inline bool needs_its_room(const Core::Entry& entry, const Instance& instance) {
  return is_suspended(entry, instance.index) && entry.app.volumes.empty() &&
         !entry.app.claims.empty();
}
// Of an operation that is under way; nullptr if there is none.
const Suspension* active_suspension(const Core::Entry& entry);
bool has_half_done_suspension(const Core::Entry& entry);
// After a change. A new app (`before` is null) has none, and a start ends the half-done ones.
void review_suspensions(const App* before, Core::Entry& entry);

// How many places the app has now: from its user's count, its dependencies and its suspensions.
std::uint32_t desired_count(const Core::Entry& entry);
// nullopt unless a suspension keeps the app from what its user has asked for.
std::optional<Health> suspended_health(const Core::Entry& entry);

}  // namespace synod::services::core
