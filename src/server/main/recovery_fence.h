// Keeps the coordinators of an ensemble that `synod cluster recover` has replaced from serving.
// A majority of them would otherwise be a second cluster with the same apps.
//
// Source  docs/decisions/nodes.md.
#pragma once

#include <memory>
#include <string>

#include "orchestration/master/model/options.h"
#include "platform/base/result.h"
#include "platform/machine/machine.h"
#include "platform/ports/disk.h"

namespace synod::cli {

// The master names the ensembles that were replaced on its machine.
void add_recovery_route(ports::Disk& disk, const std::string& work_dir, master::Options* options);

// Asks the masters beside the other coordinators; passes if none of them objects.
// Precondition: the process has no Machine yet.
Status check_not_replaced(const std::string& zoo_config);

// Keeps asking on the main Lane, and stops the machine once a master objects: check_not_replaced
// then fails. nullptr for a coordinator that `synod join` has not configured.
std::shared_ptr<void> watch_for_successor(machine::Machine& machine, const std::string& zoo_config);

}  // namespace synod::cli
