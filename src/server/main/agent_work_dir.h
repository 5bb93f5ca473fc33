// What an agent settles about its work directory before anything else uses it.
#pragma once

#include <string>

#include "platform/base/result.h"
#include "platform/ports/disk.h"

namespace synod::agent {
struct Options;
}

namespace synod::cli {

inline constexpr char firewall_bypass_help[] =
    "on or off: published ports of containers bypass the rules for incoming packets, as under "
    "Docker, and listen on IPv6. Remembered in work_dir; at first on, or off if an earlier "
    "release created work_dir";

// The texts of flags that the work directory remembers; empty: not given.
struct RememberedFlags {
  std::string firewall_bypass;
  bool chooses_container_network = false;
  std::string overlay = {};  // which that choice avoids
};

// Closes its directories to other users, declares those that tasks write as untrusted, and
// completes `fetcher_cache_directory`.
Status prepare_work_dir(ports::Disk& disk, const RememberedFlags& flags, agent::Options* options);

// For an executor, which knows its agent's work directory by the endpoint file in it.
bool may_bypass_firewall(const std::string& endpoint_file);

}  // namespace synod::cli
