// A new mechanism is used only once every server that may lead next knows it. Each lists what it
// knows as `features` in its candidate znode.
//
// Threads  Confined to the client's Lane.
#pragma once

#include <functional>
#include <string>

#include "coordination/zkclient/client.h"

namespace synod::operations {

using FeatureKnown = std::function<void(Result<bool>)>;

void all_candidates_know(zkclient::Client& client, const std::string& election_path,
                         const std::string& feature, const FeatureKnown& done);

}  // namespace synod::operations
