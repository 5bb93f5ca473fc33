// Ends containers that use more than they may.
//
// Memory   the kernel kills a process of the container; that is seen when the container or a task
//          of it ends, and within a second otherwise. Then all of it ends.
// Pids     the kernel refuses to make another process. That ends nothing here, and is told.
// Disk     du(1) counts what a container has written, every now and then.
//
// Threads  Confined to the main Lane; looks at files on the journal Lane.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "orchestration/agent/core/core.h"
#include "orchestration/agent/os/launcher_ports.h"
#include "orchestration/agent/os/program.h"
#include "orchestration/containerizer/plan.h"

namespace synod::agent {

struct WardenOptions {
  bool enforce_disk = false;
  Duration disk_interval = Duration::seconds(15);
  std::map<std::string, std::string> environment;  // of du
};

class Warden {
 public:
  // Hears LimitReached.
  using Report = std::function<void(core::EventBody)>;

  // `options` and `core` must outlive it.
  Warden(const LauncherPorts& ports, const containerizer::Options& options, const core::Core& core,
         WardenOptions own, Report report);

  // Every second. Unless `at_all`, containers are looked at only after an OOM kill on the machine.
  void look(bool at_all);
  // Looks at one container first: a task that says that it was killed does not know why.
  void look_before(const core::ContainerId& container, std::function<void()> then);
  // The container's limits have changed with its tasks.
  void adjust(const core::Executor& executor);
  // What else its container has met with, in words; mostly "".
  std::string told_of(const core::ContainerId& container) const;
  // By the last count; 0: not counted.
  std::uint64_t disk_used(const core::ContainerId& container) const;

 private:
  struct Quota {
    core::ContainerId container;
    std::uint64_t bytes = 0;
  };

  void look_at_all();
  void look_at_groups(const std::vector<core::ContainerId>& containers, std::function<void()> then);
  bool has_groups() const { return options_.cgroups.version != containerizer::CgroupVersion::none; }
  void count_disk();
  void counted(const std::map<std::string, Quota>& quotas, const std::string& output);

  LauncherPorts ports_;
  const containerizer::Options& options_;
  const core::Core& core_;
  WardenOptions own_;
  Report report_;
  bool looking_ = false;
  std::uint64_t oom_kills_ = 0;  // of the machine
  Instant counted_at_;
  std::unique_ptr<Program> count_;
  std::map<core::ContainerId, std::uint64_t> disk_used_;
  std::map<core::ContainerId, std::string> refused_;  // processes
  ports::Scope scope_;
};

}  // namespace synod::agent
