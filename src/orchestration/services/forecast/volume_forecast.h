// Whether instances could start on other agents, with a copy of their volumes.
//
// Purity  A function of its arguments.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/forecast/snapshot.h"

namespace synod::services::forecast {

struct Relocation {
  std::uint32_t index = 0;
  std::string agent_id;  // "": the best one
};

// Instances that need one agent. Their Compose pins would follow them.
struct GroupRelocation {
  std::set<core::Core::Place> instances;
  std::string agent_id;                 // "": the best one
  std::set<std::string> excluded = {};  // from the search for that
};

struct RelocationForecast {
  std::string agent_id;  // "": it does not fit
  std::string agent_name;
  std::vector<placement::RejectedNode> rejections = {};
};

// One answer for each, as if those before it had been done.
std::vector<RelocationForecast> forecast_group_relocations(
    const core::Core& core, const Snapshot& snapshot, const std::vector<GroupRelocation>& groups);
// The same for single instances of one app.
std::vector<RelocationForecast> forecast_relocations(const core::Core& core,
                                                     const Snapshot& snapshot,
                                                     const core::Core::Entry& entry,
                                                     const std::vector<Relocation>& relocations);

}  // namespace synod::services::forecast
