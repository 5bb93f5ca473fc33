// How a restore stops apps for longer than one operation, and starts them again.
//
// Threads  The main thread only.
#pragma once

#include <set>
#include <string>

#include "server/session/session.h"

namespace synod::cli {

// Fails if a running instance of these apps, or one that shares a volume, could not start again.
Status check_can_restart(Session& session, const Target& target,
                         const std::set<std::string>& names);
Status scale_app(Session& session, const Target& target, const std::string& name,
                 std::int64_t count);
// Until none of its volumes is in use.
Status await_stopped(Session& session, const Target& target, const std::string& name);

}  // namespace synod::cli
