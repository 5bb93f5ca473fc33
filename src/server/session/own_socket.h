// A node's certificate has no permissions, but root on a control plane node has its master's
// socket.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// Empty unless the session shows only this machine's node certificate, and may use that socket.
std::string own_master_socket(const Session& session);

// As find_target, but through that socket if no cluster or credential was named and it answers.
Result<Target> find_target_or_socket(Session& session, const TargetOptions& options);

}  // namespace synod::cli
