// What changes in the plan of a container that runs in a user namespace.
//
// Source  docs/decisions/agent.md.
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <string>

#include "orchestration/containerizer/plan.h"
#include "orchestration/containerizer/userns/id_map.h"

namespace synod::containerizer {

// In the directory of such a container, and of no other: read before its overlay is mounted.
inline constexpr char userns_file[] = "/userns";

// Of the user namespace that the container gets if its agent can make one.
std::optional<IdMap> wanted_id_map(const Plan& plan, const ImageFiles& image,
                                   const HostFiles& host);

// Reserves the IDs on this agent and tries them, or says why it cannot. It runs in a directory and
// a mount namespace of its own.
std::string userns_trial_script(const Options& options, const IdMap& ids);

// Changes the runtime's `bundle.config`, and returns what follows the container's preparation.
Result<std::string> add_user_namespace(const Options& options, const IdMap& ids,
                                       const ImageFiles& image, const std::string& directory,
                                       Bundle& bundle, Plan& plan);

// What comes before each command of its runtime. runc 1.1 enters the user namespace first, and then
// may not join a network that is older; so it inherits that.
std::vector<std::string> runtime_prefix(const Container& container, const std::string& directory);

}  // namespace synod::containerizer
