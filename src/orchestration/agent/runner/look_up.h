// After a restart: what of the journal still runs, and the end of all that does not or that the
// journal does not know.
//
// Threads  Any Lane where files may be read, and wholly on that one.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/agent/core/events.h"
#include "orchestration/containerizer/cgroups.h"
#include "platform/ports/disk.h"
#include "platform/ports/lane.h"
#include "platform/ports/processes.h"

namespace synod::agent {

struct LookUp {
  struct Container {
    core::ContainerId id;
    std::optional<core::ProcessRef> process;
    std::string sandbox;
    std::string cgroup;  // as the plans of its control groups take it
    std::string group;   // of all tasks of its group; "": it has none
  };

  ports::Lane& lane;
  ports::Disk& disk;
  ports::Processes& processes;
  containerizer::Cgroups cgroups;
  std::string boot_id;
  std::string work_dir;
  std::uint16_t port = 0;  // of the agent as others see it; 0: not fixed
  std::vector<Container> containers;
};

// What cannot be ended is swept on, and holds the answer up for some seconds only.
void look_up(const LookUp& what, std::function<void(std::vector<core::ContainerFound>)> done);

}  // namespace synod::agent
