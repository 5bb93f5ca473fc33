// Folders in memory, one for each container, that outlive an agent as the containers do. Each has a
// file `held`, by which the agent's next life goes on.
//
// Threads  Asked on the main Lane; files are touched on the files' one.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "orchestration/agent/os/launcher_ports.h"
#include "platform/base/bytes.h"

namespace synod::agent {

inline constexpr char held_file[] = "/held";
// Beside those of the containers: it has such folders of its own.
inline constexpr char identities_folder[] = "identities";

// What the folders of these containers hold, by container; those of all others are removed.
void find_held(const LauncherPorts& ports, const std::string& directory,
               std::set<std::string> running,
               std::function<void(const std::map<std::string, Bytes>&)> found);
// In memory: what cannot be removed ends with the machine.
void remove_from_memory(const LauncherPorts& ports, const std::string& folder);

}  // namespace synod::agent
