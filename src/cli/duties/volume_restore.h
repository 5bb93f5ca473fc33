// Restores apps and projects from the repository: their volumes, znodes and keys.
//
// Threads  The main thread only.
#pragma once

#include "cli/duties/backups_restore.h"

namespace synod::cli {

// May be repeated: without `yes`, only volumes whose node is gone are restored. `say` gets a line
// for each step.
Status restore_apps(Session& session, const Target& target, const OpenRepository& source,
                    const RestoreChoice& choice,
                    const std::function<void(const std::string&)>& say);

}  // namespace synod::cli
