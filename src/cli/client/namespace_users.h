// Access control gives a namespace without a Unix user a new one, who cannot read its old data.
#pragma once

#include "server/session/session.h"

namespace synod::cli {

// Before access control is turned on: each namespace that has an app, a job or a volume gets the
// present user of its tasks as `run_as`, unless it has one. Whether anything runs does not matter.
Status keep_namespace_users(Session& session, const Target& target);

}  // namespace synod::cli
