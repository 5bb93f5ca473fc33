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

// `assignment`: "NAME=value".
std::vector<ProcessEnvironment> processes_with(const std::string& assignment);

}  // namespace synod::machine
