// Reasons, as the scheduler of apps and the masters give them, for people.
#pragma once

#include <cstdint>
#include <string>

#include "cli/client/cluster_view.h"
#include "cli/client/session.h"
#include "platform/json/value.h"

namespace synod::cli {

// "no agent has 9 cpus (...); it would fit on a1 with 1 cpus" of a `why`
// (docs/formats/console.md); "" of none.
std::string reason_in_words(const json::Value& why, std::int64_t now_ms);

// A line for each app that is not as wanted, and why; then the notices of the ingress.
// "" where all is well or nobody can say.
std::string apps_in_trouble(Session& session, const Target& target, const ClusterView& view);

}  // namespace synod::cli
