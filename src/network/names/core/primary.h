// Apps with a primary check: at most one instance is `healthy`, and the row APP/replicas has those
// that are `replica` (docs/decisions/scheduler.md).
//
// Purity  Pure.
#pragma once

#include <string>

#include "network/names/core/table.h"

namespace synod::names::core {

// Set by the scheduler alone.
inline constexpr char primary_label[] = "discovery.primary";
inline constexpr char replicas_label[] = "discovery.replicas_of";

inline bool follows_primary(const App& app) { return app.labels.contains(primary_label); }
// Whether connections that were made to this instance, as the app's primary, must end.
bool is_former_primary(const Row& row, const std::string& id);

inline std::string replicas_name(const std::string& app) { return app + "/replicas"; }
Row replicas_of(const Row& row);

}  // namespace synod::names::core
