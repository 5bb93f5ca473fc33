// Keeps the coordinators of an ensemble that `synod cluster recover` has replaced from starting.
// A majority of them would otherwise be a second cluster with the same apps.
//
// Source  docs/decisions/2830-recovery-fence.md.
#pragma once

#include <string>

#include "orchestration/master/model/options.h"
#include "platform/base/result.h"
#include "platform/ports/disk.h"

namespace synod::cli {

// The master names the ensembles that were replaced on its machine.
void add_recovery_route(ports::Disk& disk, const std::string& work_dir, master::Options* options);

// Asks the masters beside the other coordinators; passes if none of them objects.
// Precondition: the process has no Machine yet.
Status check_not_replaced(const std::string& zoo_config);

}  // namespace synod::cli
