// What a drain moves, what it stops by the eviction rule, and what it waits for. The master stops
// the rest afterwards, and asks nobody.
//
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// Whether the app's instances there are replaced elsewhere when the agent is drained.
bool leaves(const Core::Entry& entry, const std::string& agent_id);
// Whether that has yet to begin for one of them.
bool has_unmoved(const Core::Entry& entry, const std::string& agent_id);

// Of an app with a minAvailable, the instances there that may stop now.
std::vector<std::uint32_t> evictable_on(const Core& core, const Core::Entry& entry,
                                        const std::string& agent_id);

struct DrainWait {
  std::string app;
  std::string why;
  bool is_blocked = false;  // by the app's minAvailable
};
// The apps with a minAvailable whose instances there are not all stopping yet.
std::vector<DrainWait> guarded_apps_on(const Core& core, const std::string& agent_id);
// What runs to completion there.
std::vector<DrainWait> runs_on(const Core& core, const std::string& agent_id);

}  // namespace synod::services::core
