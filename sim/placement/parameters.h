// What a seed draws: nodes and apps, and how an agent and the API are told of them.
#pragma once

#include <string>

#include "platform/base/prng.h"
#include "sim/placement/history.h"

namespace synod::sim::placement {

// No app has a revision yet, and some nodes are not up.
History draw_cluster(Prng& prng);
Revision draw_revision(Prng& prng);

// As --resources.
std::string resources_of(const Node& node);
// The body of PUT /v2/apps/ID.
std::string definition_of(const App& app, const Revision& revision);

std::string show(const History& history);

}  // namespace synod::sim::placement
