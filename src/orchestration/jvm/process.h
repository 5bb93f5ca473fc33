// What all drivers of a process share, made when the first one wants it.
//
// Memory   Never destroyed: the drivers' threads may go on while the process ends.
#pragma once

#include <map>
#include <string>

#include "platform/base/instant.h"
#include "platform/base/log.h"
#include "platform/ports/network.h"

namespace synod::jvm {

// Lines to standard error, from MESOS_LOGGING_LEVEL on (INFO, WARNING, ERROR; INFO if it is not
// there), or only errors by MESOS_QUIET, as Mesos has it.
Log& process_log();
ports::Network& process_network();

std::map<std::string, std::string> process_environment();
// Of the process' user; its number if it has no name.
std::string process_user();
std::string host_name();
// Ends the process with a failure, if it is still there then.
void end_process_after(Duration grace);

}  // namespace synod::jvm
