// Apps as the page and our own commands see them: counts, reasons, changes, versions.
//
// Format   docs/formats/cluster-view.md and console.md.
// Threads  plain functions of the core's state and of what was heard beside it.
#pragma once

#include <string>

#include "orchestration/services/core/core.h"
#include "orchestration/services/explain/views_why.h"
#include "platform/json/value.h"

namespace synod::services {

// What lists show: nothing in it changes with time alone.
json::Value app_row(const core::Core::Entry& entry, const Surroundings& around);
// What it runs, which may hold secrets: not for lists.
json::Value command_of(const core::App& app);
json::Value instance_row(const core::Core::Entry& entry, const core::Instance& instance,
                         const Surroundings& around, Instant now);
// What ran in its place before, oldest first.
json::Value runs_view(const core::Core::Entry& entry, const core::Instance& instance,
                      const Surroundings& around);
// The change under way, without its "pairs"; null if there is none.
json::Value rollout_view(const core::Core::Entry& entry, const Surroundings& around);
// The old and the new instance in one place.
json::Value rollout_pair(const core::Core::Entry& entry, std::uint32_t place,
                         const Surroundings& around);
// What the app was, the newest first, each with what it changed and how it fared.
json::Value versions_view(const core::Core& core, const std::string& name,
                          const Surroundings& around);

// What of a definition differs, member by member; those of objects have a path: "env.PORT".
json::Value changes_between(const core::App& before, const core::App& after);

}  // namespace synod::services
