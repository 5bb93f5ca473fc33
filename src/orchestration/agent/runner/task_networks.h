// What the data plane must know of this agent's tasks to guard them: whose each is, its ports, and
// the interfaces that it may have.
//
// Format   docs/formats/dataplane.md, "tasks.json".
// Memory   A line of text for each executor.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/agent/core/core.h"

namespace synod::agent {

class TaskNetworks {
 public:
  // The text, unless it is that of the last call.
  std::optional<std::string> update(const core::Core& core);

 private:
  struct Entry {
    std::vector<std::string> tasks;
    std::string text;
  };

  std::map<core::ContainerId, Entry> entries_;
  std::string text_;
};

}  // namespace synod::agent
