// Ending what `synod up` started, also when its supervisor was killed.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/client/session.h"
#include "cli/cluster/task_cgroups.h"

namespace synod::cli {

// Ends supervisor, servers, executors and tasks of the directory; prints one line; exit code.
int take_down(Session& session, const std::string& directory);

// Ends only servers (coordinators, masters, agents, services, supervisors) that are left over
// there.
void end_servers(Session& session, const std::string& directory);

// Ends executors and tasks whose agent is no more, those that `left` finds, with their control
// groups and those that were noted before. False if some will not end.
using FindProcesses = std::function<std::vector<ports::RunningProcess>()>;
bool end_tasks(Session& session, const FindProcesses& left, TaskCgroups cgroups = {});

}  // namespace synod::cli
