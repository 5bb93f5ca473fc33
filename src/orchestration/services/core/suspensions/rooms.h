// What the master must keep from other frameworks: the resources of instances that are suspended,
// from before their tasks stop until the next ones run.
//
// Purity  Same steps of the core, same rooms. The work does not grow with the number of apps.
#pragma once

#include <map>
#include <set>
#include <string>

#include "orchestration/resources/resources.h"
#include "orchestration/services/core/core.h"

namespace synod::services::core {

using Rooms = std::map<std::string, resources::Resources>;  // by agent ID

class RoomKeeper {
 public:
  // After each step, and before its effects are performed.
  Rooms after(const Core& core, const Event& event);

 private:
  std::set<std::string> suspended_;  // apps
};

}  // namespace synod::services::core
