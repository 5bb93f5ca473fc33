// The agents that an operation's volumes are on afterwards.
//
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/volumes/target.h"
#include "orchestration/services/forecast/volume_forecast.h"

namespace synod::services::volume_ops {

// What the earlier requests of one operation take to other agents.
struct Relocations {
  std::vector<forecast::GroupRelocation> groups;
  std::set<volumes::Key> named_volumes;  // where they arrive
};

Error needs_consent(const std::string& what);
// The number of the set that gets this item of the manifest's `instances`.
std::uint32_t restored_as(const Request& request, const json::Value& saved);

// One for each set that the request is about; without an agent in a removal. The scheduler's own
// placement judges the agents that instances go to, or chooses them. `snapshot` may be null.
// Precondition: unless the scope is `all`, the facts have the volumes of the target's agents.
Result<std::vector<Site>> choose_sites(const Situation& situation,
                                       const forecast::Snapshot* snapshot, Relocations* earlier);

}  // namespace synod::services::volume_ops
