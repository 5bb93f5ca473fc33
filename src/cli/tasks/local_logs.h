// The logs in this machine's sandboxes, for when no master says where an app runs. The permissions
// of the files decide who reads them.
#pragma once

#include <cstdint>
#include <string>

#include "server/session/session.h"

namespace synod::cli {

// Of the newest task of each instance. `name`: an app, an instance or a task ID. `only`: a stream,
// or empty. `tail`: -1 is all. False if there is none that can be read.
bool print_local_logs(const Target& target, const std::string& name, const std::string& only,
                      std::int64_t tail);

}  // namespace synod::cli
