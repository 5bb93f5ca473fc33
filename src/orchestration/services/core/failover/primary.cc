#include "orchestration/services/core/failover/primary.h"

#include <algorithm>

namespace synod::services::core {

bool hear_primary_check(const Core::Entry& entry, Instance& instance, const Update& event,
                        Effects& effects) {
  const std::optional<PrimaryClaim> before = instance.primary;
  if (!event.primary_since_ms || (before && before->since_ms == *event.primary_since_ms)) {
    return false;
  }
  PrimaryClaim claim{*event.primary_since_ms, *event.primary_since_ms};
  // The agents' clocks decide only among claims that this leader has not seen begin.
  if (before && claim.since_ms != 0) {
    for (const auto& [index, other] : entry.instances) {
      claim.rank = std::max(claim.rank, other.primary.value_or(PrimaryClaim()).rank + 1);
    }
  }
  instance.primary = claim;
  if (before || claim.since_ms != 0) {
    const bool passes = claim.since_ms != 0;
    effects.emplace_back(Note{entry.app.name, place_of(instance.index),
                              passes ? "primary" : "replica",
                              passes ? "its primary check passes" : "is no longer the primary",
                              instance.task_id, instance.agent_id});
  }
  return true;
}

const Instance* primary_of(const Core::Entry& entry) {
  const Instance* primary = nullptr;
  std::int64_t highest = 0;
  for (const auto& [index, instance] : entry.instances) {
    if (instance.primary && claims_primary(instance) && instance.primary->rank > highest) {
      primary = &instance;
      highest = instance.primary->rank;
    }
  }
  return primary;
}

Routed route_to_primary(const Core::Entry& entry, const Routed& current) {
  Routed best;
  if (const Instance* primary = primary_of(entry); primary != nullptr && primary->primary) {
    best = {primary->task_id, primary->primary->rank};
  }
  const bool is_unreported = std::ranges::any_of(entry.instances, [&current](const auto& one) {
    return one.second.task_id == current.task_id && one.second.phase == Phase::launching;
  });
  return is_unreported && current.rank > best.rank ? current : best;
}

std::vector<std::uint32_t> places_with_primary_last(const Core::Entry& entry) {
  std::vector<std::uint32_t> places(entry.places.begin(), entry.places.end());
  if (const Instance* primary = entry.app.primary_check.empty() ? nullptr : primary_of(entry)) {
    std::ranges::stable_partition(places,
                                  [&](std::uint32_t place) { return place != primary->index; });
  }
  return places;
}

bool must_stay_primary(const Core::Entry& entry, const Instance& instance,
                       bool others_are_updated) {
  if (!claims_primary(instance) || &instance != primary_of(entry)) {
    return false;
  }
  const bool has_successor = std::ranges::any_of(entry.instances, [&](const auto& one) {
    return &one.second != &instance && Core::is_good(entry, one.second) &&
           one.second.eviction == Eviction::none;
  });
  // Its own health does not count: under overload that check fails first.
  return !others_are_updated || (entry.places.size() > 1 && !has_successor);
}

std::optional<Cause> primary_problem(const Core::Entry& entry) {
  if (entry.app.primary_check.empty()) {
    return std::nullopt;
  }
  const Instance* primary = primary_of(entry);
  if (primary == nullptr) {
    return Cause{reasons::no_primary, "no instance passes the primary check, so none gets traffic"};
  }
  const auto count = std::ranges::count_if(
      entry.instances, [](const auto& one) { return claims_primary(one.second); });
  if (count == 1) {
    return std::nullopt;
  }
  return Cause{reasons::multiple_primaries,
               std::to_string(count) + " instances pass the primary check; traffic goes to " +
                   entry.app.name + "." + std::to_string(place_of(primary->index)) +
                   ", which began last"};
}

}  // namespace synod::services::core
