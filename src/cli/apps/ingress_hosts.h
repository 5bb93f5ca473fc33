// `synod ingress hosts`, `assign` and `unassign`: whose the host names are.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/session/session.h"

namespace synod::cli {

// The exit code; nullopt if the arguments are none of these commands.
std::optional<int> ingress_hosts_main(const std::vector<std::string>& arguments);

// For `synod status`: a line for routes that a label blocks, and one for routes that two namespaces
// have. "" if there are none.
std::string ingress_notices(Session& session, const Target& target);

}  // namespace synod::cli
