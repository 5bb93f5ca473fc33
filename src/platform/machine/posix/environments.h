// Finds processes by a variable of their environment.
//
// Callers take an empty result for "nothing is left", so a process must not be missed because it
// is in exec, when /proc shows no environment, or because it was forked during the search.
//
// Source   proc(5).
// Threads  any. A search waits up to a second in all for processes that are in exec.
#pragma once

#include <string>
#include <vector>

#include "platform/ports/processes.h"

namespace synod::machine {

struct ProcessEnvironment {
  ports::ProcessId id;
  std::vector<std::string> assignments;
};

// A value that is an absolute path stands for the file that the caller sees there. Processes that
// mean another file by it, such as a cluster in a container, are left out with their descendants.
std::vector<ProcessEnvironment> processes_with(const std::string& name, const std::string& value);

// Whether the process has another root than the caller, and a file of its own at this path.
bool has_own_file_at(std::int64_t pid, const std::string& path);

}  // namespace synod::machine
