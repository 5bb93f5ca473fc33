// /synod/v1/backup of a master: the encrypted state of the coordinator on its machine, for `synod
// cluster backup` on another one. A child process does the work, so the master needs no memory
// for it.
//
// Source   docs/formats/cluster-backup.md.
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <string>

#include "orchestration/master/model/options.h"
#include "platform/ports/processes.h"

namespace synod::cli {

// Precondition: the options have their final `zk` and `tls`.
void add_backup_route(ports::Processes& processes, const std::string& secrets_key,
                      master::Options* options);

}  // namespace synod::cli
