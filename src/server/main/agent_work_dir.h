// What an agent settles about its work directory before anything else uses it.
#pragma once

#include <string>

#include "platform/base/result.h"
#include "platform/ports/disk.h"

namespace synod::agent {
struct Options;
}

namespace synod::cli {

inline constexpr char task_hardening_help[] =
    "on or off: seccomp and the other restrictions of docs/task-isolation.md. Remembered in "
    "work_dir; at first on, or off if an earlier release created work_dir";

inline constexpr char firewall_bypass_help[] =
    "on or off: published ports of containers bypass the rules for incoming packets, as under "
    "Docker, and listen on IPv6. Remembered in work_dir, with the same default as --task_hardening";

inline constexpr char disk_guard_help[] =
    "on or off: with access control, stop the tasks of a namespace that is filling the disk. "
    "Remembered in work_dir, with the same default as --task_hardening";

// The texts of flags that the work directory remembers; empty: not given.
struct RememberedFlags {
  std::string task_hardening;
  std::string firewall_bypass;
  bool chooses_container_network = false;
  std::string overlay = {};  // which that choice avoids
  std::string disk_guard = {};
};

// Closes its directories to other users, declares those that tasks write as untrusted, and
// completes `task_hardening` and `fetcher_cache_directory`.
Status prepare_work_dir(ports::Disk& disk, const RememberedFlags& flags, agent::Options* options);

// For an executor, which knows its agent's work directory by the endpoint file in it.
bool may_bypass_firewall(const std::string& endpoint_file);

}  // namespace synod::cli
