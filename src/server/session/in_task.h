// What a command finds that runs inside a task of the cluster: beside the task's identity its agent
// keeps the address of the leading master up to date
// (orchestration/agent/secrets/task_identities.h).
//
// Threads  The main thread only.
#pragma once

#include <optional>
#include <string>

namespace synod::cli {

struct InTask {
  std::string master;     // host:port
  std::string authority;  // of the masters' certificates: a file; empty: they have none
};
// nullopt: it runs in no task, or in one whose agent has found no master yet.
std::optional<InTask> around_task();

}  // namespace synod::cli
