// What containers are held to, and which of them have reached it.
//
// Source   Mesos 1.11: isolators/cgroups/subsystems/memory.cpp, isolators/posix/disk.cpp: the words
//          and the figures that frameworks get.
// Threads  What takes a Disk is a journal Lane's business.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/agent/core/core.h"
#include "orchestration/containerizer/plan.h"
#include "orchestration/mesos/v1.h"

namespace synod::agent {

// An executor and those of its tasks that have not ended.
struct ExecutorMessages {
  ExecutorMessages(const core::Core& core, const core::Executor& executor);

  ::mesos::v1::ExecutorInfo executor;
  std::vector<::mesos::v1::TaskInfo> tasks;
};

containerizer::CgroupLimits limits_of(const containerizer::Options& options, const core::Core& core,
                                      const core::Executor& executor);

// Of all tasks of a group together.
containerizer::CgroupLimits group_limits_of(const containerizer::Options& options,
                                            const core::Core& core, const core::ContainerId& group);

// The persistent volumes of all its tasks.
std::vector<containerizer::VolumePath> group_volumes_of(const std::string& work_dir,
                                                        const core::Core& core,
                                                        const core::ContainerId& group);

// What its files may take; 0: nothing is said of it.
std::uint64_t disk_quota_of(const core::Core& core, const core::Executor& executor);

// Holds a running container to new limits. Memory is never taken away from it.
Status adjust_limits(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                     const std::string& container_id, const containerizer::CgroupLimits& limits);

// What the kernel has enforced there: it has killed for want of memory. `cgroup`: as the plans of
// its control groups take it.
std::optional<core::LimitReached> limit_reached(ports::Disk& disk,
                                                const containerizer::Cgroups& cgroups,
                                                const core::ContainerId& container,
                                                const std::string& cgroup);

// How many processes it may have; 0: its runtime limits them, by the Docker parameter pids-limit.
Result<std::uint32_t> process_limit_of(const containerizer::Request& request);

// In words, that it may have no more processes; "" if none was refused. That call has failed in the
// container, and what comes of it is the container's own business.
std::string refused_processes(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                              const std::string& cgroup);

core::LimitReached disk_reached(const core::ContainerId& container, std::uint64_t used_bytes,
                                std::uint64_t quota_bytes);

// As Mesos writes sizes: the greatest unit that leaves a whole number: "64MB", "1GB", "1500KB".
std::string size_text(std::uint64_t bytes);

}  // namespace synod::agent
