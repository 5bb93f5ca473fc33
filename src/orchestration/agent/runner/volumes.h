// The folders of persistent volumes, made and removed as the core orders it.
//
// Invariants  V1 a volume that leaves is out of its place before the next one is made there, and
//                before anything that is launched later looks for it.
// Threads     Confined to the main Lane.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "orchestration/agent/core/events.h"
#include "orchestration/agent/os/launcher_ports.h"
#include "orchestration/agent/os/removal.h"
#include "platform/ports/scope.h"

namespace synod::agent {

class Volumes {
 public:
  using Removed = std::function<void(const std::vector<std::string>& volumes)>;

  Volumes(const LauncherPorts& ports, Removal& removal, std::string work_dir, Removed removed);

  // What was on its way out when a former life ended goes now.
  void start();
  void arrange(const core::ArrangeVolumes& order);

 private:
  LauncherPorts ports_;
  Removal& removal_;
  std::string work_dir_;
  Removed removed_;
  ports::Scope scope_;
};

}  // namespace synod::agent
