// The health of an app, from its instances and from what the core remembers of them.
//
// Invariant  An app is not Healthy while an instance has crashes that are not forgotten.
// Purity     Functions of one entry. Each looks at all of its instances once.
#pragma once

#include <cstdint>
#include <string>

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// What the instances of an app are doing. A pointer names the first instance of its kind.
struct Census {
  std::uint32_t desired = 0;
  std::uint32_t ready = 0;
  std::uint32_t updated = 0;   // ready, and of the current version
  std::uint32_t counted = 0;   // updated, and for long enough to count as progress
  std::uint32_t sound = 0;     // ready, and not in a crash loop
  std::uint32_t unready = 0;   // should be ready, and is not
  std::uint32_t launched = 0;  // has a task, and is not being stopped
  std::uint32_t stopping = 0;
  std::uint32_t finished = 0;
  Instant last_start;  // of the updated ones
  const Instance* gave_up = nullptr;
  const Instance* crashed = nullptr;  // the one that did most often
  const Instance* unhealthy = nullptr;
  const Instance* failing_probe = nullptr;  // before a failure counts
  const Instance* waiting = nullptr;
  const Instance* pulling = nullptr;
  const Instance* starting = nullptr;
};
Census census_of(const Core::Entry& entry);

inline constexpr std::uint32_t crash_loop_min = 2;
// Those of another version than the one that it runs, or will run next, do not count.
std::uint32_t recent_crashes(const Core::Entry& entry, const Instance& instance);

// An instance of the version being rolled out that has crashed although it was ready, and has not
// recovered yet; else null. Being ready then proves nothing, and no old instance is stopped for it.
const Instance* crashed_when_ready(const Core::Entry& entry);

Health health_of(const Core::Entry& entry, const Census& census);
// What a deployment of the app waits for, failures aside.
Cause waiting_for(const Core::Entry& entry, const Census& census);

// Why an instance that waits has no offer that fits.
Cause placement_cause(const Core::Entry& entry, const Instance& instance);

}  // namespace synod::services::core
