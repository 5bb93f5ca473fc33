// Restores apps and projects from the repository. It tells controllers/volumes/core what the
// cluster and the repository have, and supplies the data of the operations that this chooses.
//
// Threads  The main thread only.
#pragma once

#include "cli/duties/backups_restore.h"

namespace synod::cli {

// Sets `lost` or `all`, so that a repetition does not widen the restore once nothing is lost.
Status settle_scope(Session& session, const Target& target, RestoreChoice* choice);
// Precondition: the scope is settled. `full` if a volume has found no node.
Status restore_apps(Session& session, const Target& target, const OpenRepository& source,
                    const RestoreChoice& choice, const Restores::Say& say);

}  // namespace synod::cli
