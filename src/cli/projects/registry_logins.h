// The caller's registry logins, which `--with-registry-auth` stores as secrets of the project.
#pragma once

#include "cli/projects/project.h"
#include "server/session/session.h"

namespace synod::cli {

// Sets `site->logins`. Without the flag, a registry keeps the login that was deployed for it.
Status find_registry_logins(Session& session, const OpenProject& open,
                            const json::Value::Array& apps, compose::Site* site);

}  // namespace synod::cli
