// What a coordinator's monitors ask about the process and its disks.
#pragma once

#include "coordination/coordinator/edge/options.h"

namespace synod::cli {

// Its functions may be called on any thread.
coordinator::MachineFacts machine_facts();

}  // namespace synod::cli
