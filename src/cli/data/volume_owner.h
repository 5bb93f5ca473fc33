// Which namespace and Unix user restored data belongs to: always those of the app that gets it.
//
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <string>

#include "cli/data/volume_client.h"

namespace synod::cli {

// `access_control`: the answer of GET /synod/v1/rights. `app` and `saved_app`: paths, such as
// "/shop/db". `current`: the app's own volume, if it can be read.
// Error: the data is another namespace's, and the app's user is not known.
Result<VolumeOwner> owner_of_restored(const json::Value& access_control, const std::string& app,
                                      const std::string& saved_app,
                                      const std::optional<StoredVolume>& current);

}  // namespace synod::cli
