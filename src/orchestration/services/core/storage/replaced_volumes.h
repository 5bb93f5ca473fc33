// A named volume that is mounted at the path of an image's VOLUME starts as a copy of that data
// (containerizer/volumes/replaced_volumes.h). A change is rejected, while the app still runs, if it
// would leave the newest data behind on the way there or back.
//
// Only agents read images. So each mount that has replaced such a volume gets a placeholder in the
// catalog: a record without files, which outlives the former volume and the app.
//
// Source  docs/decisions/volumes.md.
#pragma once

#include <span>

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// Whether that anonymous volume is the one of that path in the container.
bool is_volume_at(std::string_view name, const std::string& target);

// Its task runs. `reported`: as for confirm_image_volumes().
void record_replaced_volumes(const Core::Entry& entry, const Instance& instance,
                             const std::vector<std::string>& reported, volumes::Catalog& catalog);

// Empty if it would not. `together`: all apps of the change.
std::string why_leaves_newest_data(const Core& core, const App& app, std::span<const App> together);

}  // namespace synod::services::core
