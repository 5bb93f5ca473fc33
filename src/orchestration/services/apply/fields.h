// The fields of an app that a file can own: the top-level ones, and the members of
// `upgradeStrategy`, which a change replaces one by one. `instances` is not among them.
#pragma once

#include <string>
#include <vector>

#include "orchestration/services/core/types.h"
#include "platform/json/value.h"

namespace synod::services {

// "complete" or "partial".
inline constexpr std::string_view apply_as_field = "applyAs";

// As that member says. Without it: it has a command or an image. Other files hold only some
// changes, and so does one that omits both `cpus` and `mem` although the last file of `current` set
// either: scripts for 0.5.0 deploy with nothing but an id and an image.
bool is_complete_app(const json::Value& file, const core::App* current);

// Sorted: {"cmd", "id", "upgradeStrategy.canary"}.
std::vector<std::string> fields_set_by(const json::Value& file);

// Names that are not known are skipped.
core::App with_default_fields(core::App app, const std::vector<std::string>& fields);

}  // namespace synod::services
