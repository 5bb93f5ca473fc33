// What makes a service's containers the same ones, with the same files, from one version of its
// app to the next.
//
// Source  docs/decisions/compose.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orchestration/compose/placement.h"
#include "orchestration/compose/volume_names.h"

namespace synod::compose {

struct Draft;

// Once the service's own keys are translated.
void add_container_identity(Draft* draft);
// After that. A new version of the service whose network it shares has a new network, so this one
// restarts then, with its files.
void follow_network_owner(Draft* draft);

// Those that share the network of one of `services`, or depend on one with `restart: true`, which
// `links` implies.
std::set<std::string> restarted_with(const Project& project, const std::set<std::string>& services);

// Of an app of /v2/apps; "" if its containers keep no files.
std::string layer_of(const json::Value& app);

// A held one-off with the files and volumes of the app's stopped container `number`, which has run
// on `agent`. `unique` becomes a part of its ID.
json::Value stand_in_for(const json::Value& app, std::int64_t number,
                         const std::optional<Pin>& agent, const std::string& unique);

// The `renewed_label` of the newest anonymous volumes of `owner`, "/shop:db"; 0: it had none.
std::int64_t last_renewal(const std::vector<HeldVolume>& held, const std::string& owner);

}  // namespace synod::compose
