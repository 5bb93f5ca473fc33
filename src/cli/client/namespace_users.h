// Access control gives a namespace without a Unix user a new one, who cannot read its old data.
#pragma once

#include "server/session/session.h"

namespace synod::cli {

// Before access control is turned on: each namespace that has a volume and runs nothing gets the
// present user of its tasks as `run_as`, unless it has one. The masters keep the users of running
// tasks by themselves. Does nothing if access control is on already.
Status keep_users_of_idle_volumes(Session& session, const Target& target);

}  // namespace synod::cli
