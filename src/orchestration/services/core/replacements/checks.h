// A rolling update that stops an instance before its replacement runs first asks whether that
// replacement can start. The answer is made outside, from a snapshot of the agents, and expires.
//
// Source  docs/decisions/scheduler.md.
#pragma once

#include <optional>

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// By the last answer, if that is still valid; nullopt: it must be asked for.
std::optional<bool> can_be_replaced(const Core::Entry& entry, const Instance& old, Instant now);

// Whether an update is stopping it, and others must not take its room before its replacement has
// started. A persistent volume has a reservation for that.
bool is_replaced_in_place(const Core& core, const Core::Entry& entry, const Instance& instance);

// Why the update leaves an instance running.
std::optional<Cause> replacement_obstacle(const Core::Entry& entry);

}  // namespace synod::services::core
