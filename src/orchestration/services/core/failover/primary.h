// Which instance of an app with a primary check is its primary.
//
// Source  docs/decisions/scheduler.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// True if the update changes what the instance claims.
bool hear_primary_check(const Core::Entry& entry, Instance& instance, const Update& event,
                        Effects& effects);

inline bool claims_primary(const Instance& instance) {
  return instance.phase == Phase::running && instance.primary && instance.primary->since_ms != 0;
}
// Of those that claim it, the one that began last; nullptr: none does.
const Instance* primary_of(const Core::Entry& entry);

struct Routed {
  std::string task_id;  // empty: no instance gets traffic
  std::int64_t rank = 0;
};
// The primary that gets the traffic, given the one that has it. After a failover tasks are reported
// one by one: until its own is, `current` gives way only to a claim that began later.
Routed route_to_primary(const Core::Entry& entry, const Routed& current);

// In the order in which they are updated.
std::vector<std::uint32_t> places_with_primary_last(const Core::Entry& entry);
// An update takes the primary last, and only while a healthy replica can follow it.
bool must_stay_primary(const Core::Entry& entry, const Instance& instance, bool others_are_updated);

// nullopt if the app has no primary check, or exactly one instance passes it.
std::optional<Cause> primary_problem(const Core::Entry& entry);

}  // namespace synod::services::core
