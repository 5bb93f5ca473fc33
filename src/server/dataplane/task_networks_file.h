// WORK_DIR/dataplane/tasks.json: the agent lists its tasks there, and its data plane guards them.
//
// Format  docs/formats/dataplane.md.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "network/dataplane/policy_plan.h"
#include "platform/machine/machine.h"
#include "server/dataplane/dataplane_files.h"

namespace synod::cli {

// For the agent. The function replaces the file and signals the data plane, on any Lane.
Result<std::function<void(const std::string& text)>> task_networks_writer(
    machine::Machine& machine, const std::string& directory);

// nullopt: no agent has written it yet.
std::optional<std::vector<dataplane::TaskNetwork>> read_task_networks(
    const DataplaneDirectory& directory);

// dataplane::PolicyMachine::uid_of
std::optional<std::uint32_t> uid_of_tasks_user(const std::string& user);

}  // namespace synod::cli
