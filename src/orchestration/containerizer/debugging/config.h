// The config.json of a debug container.
//
// Invariant  It has the user, capabilities, seccomp and AppArmor profiles and limits of its target,
//            and none of its mounts.
#pragma once

#include <string>
#include <vector>

#include "platform/json/value.h"

namespace synod::containerizer {

struct DebugOptions {
  std::string pid;     // of the target's first process
  std::string cgroup;  // its own, so that it takes none of the target's memory
  bool has_terminal = false;
  std::vector<std::string> environment;  // NAME=VALUE, over the target's
  std::vector<std::string> command;
};

// The runtime must be started in the target's network.
json::Value debug_config(const json::Value& target, const DebugOptions& options);

}  // namespace synod::containerizer
