// Where a container writes, and how much it has written.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "orchestration/agent/core/core.h"
#include "orchestration/agent/disk/disk_ledger.h"
#include "orchestration/containerizer/plan.h"

namespace synod::agent {

// "/shop/db"; empty without access control.
std::string path_of_executor(const core::ExecutorSpec& executor);
// The directories that list its processes, and those of the commands beside it.
std::vector<std::string> cgroups_of(const containerizer::Options& options, const core::Core& core,
                                    const core::Executor& executor);
// As measure_directories.sh takes them.
std::vector<DiskLedger::Path> written_paths(const containerizer::Options& options,
                                            const core::Core& core, const core::Executor& executor);
// Adds the output of that script to the paths that it was given.
void add_sizes(std::string_view output, DiskLedger::Sizes& sizes);
struct Writes {
  std::int64_t bytes = 0;
  std::vector<ports::ProcessId> processes;  // all: one that only creates files writes no bytes
};
// By its processes and the children that they have waited for, to any disk; nullopt if it has no
// processes. A journal Lane's business.
std::optional<Writes> writes_of(ports::Disk& disk, ports::Processes& processes,
                                const std::vector<std::string>& cgroups);

}  // namespace synod::agent
