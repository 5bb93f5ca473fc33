// A task on an unreachable node cannot be told to stop, though its app counts as stopped or
// deleted.
#pragma once

#include <string>
#include <vector>

#include "platform/json/value.h"
#include "server/session/session.h"

namespace synod::cli {

// The name that stands for all runs of a job, or for one of them.
std::string runs_of_job(const std::string& job, const std::string& run = "");

// One for each task that may still run. `view` is /synod/v1/cluster, and `names` holds names of
// apps, IDs of tasks and results of runs_of_job().
std::vector<std::string> unreachable_task_warnings(const json::Value& view,
                                                   const std::vector<std::string>& names);

// For commands whose result is that these tasks have ended: an error with those lines.
Status check_tasks_have_stopped(Session& session, const Target& target,
                                const std::vector<std::string>& names);

// Prints them on stderr, or nothing if no master answers.
void warn_of_unreachable_tasks(Session& session, const Target& target,
                               const std::vector<std::string>& names);

}  // namespace synod::cli
