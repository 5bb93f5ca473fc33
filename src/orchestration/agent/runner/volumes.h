// The folders of persistent volumes, made and removed as the core orders it. A deleted volume of
// an app stays for as long as a sandbox does, because one request of an API deletes it.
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
#include "orchestration/agent/runner/sandboxes.h"
#include "platform/ports/scope.h"

namespace synod::agent {

// A volume of an app that is new or missing gets the data that was restored for it, if any.
Status take_seed(ports::Disk& disk, const std::string& path);

class Volumes {
 public:
  using Removed = std::function<void(const std::vector<std::string>& volumes)>;

  Volumes(const LauncherPorts& ports, Removal& removal, Sandboxes& sandboxes, std::string work_dir,
          Removed removed);

  // What was on its way out when a former life ended goes now.
  void start();
  void arrange(const core::ArrangeVolumes& order);

 private:
  void remove_or_keep(const std::vector<std::string>& paths);

  LauncherPorts ports_;
  Removal& removal_;
  Sandboxes& sandboxes_;
  std::string work_dir_;
  Removed removed_;
  ports::Scope scope_;
};

}  // namespace synod::agent
