// What can be said of a cluster whose coordinators have no quorum: no master leads then, and agents
// go on with what they run. So they are asked themselves.
//
// Threads  The main thread only: it blocks, as all of Session does.
#pragma once

#include <optional>
#include <string>

#include "server/session/session.h"

namespace synod::cli {

// What is wrong with the quorum, in words; nullopt if a majority serves, or that cannot be told.
// Takes a moment, and 300 ms where coordinators are silent.
std::optional<std::string> quorum_trouble(Session& session, const Target& target,
                                          bool* any_responds = nullptr);

// A line for each task that agents run now: those that cluster.json names, else the one of this
// machine.
std::string tasks_of_agents(Session& session, const Target& target);

// If there is no quorum: says so, and what runs all the same. The exit code, or nullopt.
std::optional<int> tell_lost_quorum(Session& session, const Target& target,
                                    const std::string& command);

}  // namespace synod::cli
