// A task on an unreachable node cannot be told to stop, though its app counts as stopped or
// deleted.
#pragma once

#include <string>
#include <vector>

#include "cli/client/session.h"
#include "platform/json/value.h"

namespace synod::cli {

// One for each task of these apps that may still run. `view` is /synod/v1/cluster.
std::vector<std::string> unreachable_task_warnings(const json::Value& view,
                                                   const std::vector<std::string>& apps);

// Prints them on stderr, or nothing if no master answers.
void warn_of_unreachable_tasks(Session& session, const Target& target,
                               const std::vector<std::string>& apps);

}  // namespace synod::cli
