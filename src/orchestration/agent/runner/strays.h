// What an earlier agent left running on this work directory and this one knows nothing of, because
// the directory was emptied in between: it would go on for as long as executors wait for an agent,
// beside its replacements, on their ports.
//
// Invariant  Y1 what belongs to another agent of the machine is let alone: the work directory, the
//               network and, where the agent is told a port, the port must be the same.
//            Y2 any task can put these variables into its own environment. So they end the process
//               that has them, and a container only if the kernel has that process in it.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "platform/ports/disk.h"
#include "platform/ports/processes.h"

namespace synod::agent {

struct Strays {
  std::set<std::string> containers;     // their ids
  std::set<ports::ProcessId> unproven;  // processes that name one in which they are not
};

// `port`: that others reach the agent at; 0: not fixed. `has_cgroups`: its containers have some.
Strays find_strays(ports::Disk& disk, ports::Processes& processes, const std::string& work_dir,
                   std::uint16_t port, bool has_cgroups, const std::set<std::string>& known);

}  // namespace synod::agent
