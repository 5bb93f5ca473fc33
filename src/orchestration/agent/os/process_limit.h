// The pids controller of a container's cgroup. Unlike CPU and memory it is no resource that is
// offered, so it is set once, and wherever the machine has it.
//
// Source   Linux: Documentation/admin-guide/cgroup-v1/pids.rst, cgroup-v2.rst.
// Threads  What takes a Disk is a journal Lane's business.
#pragma once

#include <cstdint>
#include <string>

#include "orchestration/containerizer/cgroups.h"

namespace synod::agent {

// Under cgroups v1 a directory of its own, which the process must enter too. Empty without cgroups.
std::string pids_directory(const containerizer::Cgroups& cgroups, const std::string& cgroup);

// Precondition: the container's other cgroups exist.
Status limit_processes(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                       const std::string& cgroup, std::uint32_t processes_max);

}  // namespace synod::agent
