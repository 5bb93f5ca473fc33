// The ports of all that starts processes and keeps directories for them.
#pragma once

#include "platform/ports/disk.h"
#include "platform/ports/lane.h"
#include "platform/ports/processes.h"

namespace synod::agent {

struct LauncherPorts {
  ports::Lane& lane;
  ports::Lane& journal_lane;  // where files are: all but the journal itself, which has its own
  ports::Disk& disk;
  ports::Processes& processes;
};

}  // namespace synod::agent
