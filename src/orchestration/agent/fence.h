// What Mesos' --acls leave of an agent to one caller. Rules name Unix users: a task's is that of
// its command, else of its executor's, else its framework's. The fence only takes away.
//
// Source   Mesos 1.11: slave/http.cpp (which call asks for what), authorizer/local/authorizer.cpp
//          (whose user counts).
// Threads  A Fence is made for one request and used at once, on the main Lane. OpenSandboxes is a
//          value, for any Lane.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "orchestration/agent/core/core.h"
#include "orchestration/agent/history.h"
#include "orchestration/agent/io/files.h"
#include "platform/access/pass.h"

namespace mesos::v1::agent {
class Call;
}

namespace synod::agent {

// Which sandboxes the caller may read, by what the agent remembered when they asked.
class OpenSandboxes {
 public:
  // nullopt: they may. `executor` is as frameworks know it.
  std::optional<std::string> why_not(const std::string& framework,
                                     const std::string& executor) const;

 private:
  friend class Fence;
  access::Pass pass_;
  std::map<std::string, std::string> of_frameworks_;                 // users
  std::map<core::ExecutorKey, std::set<std::string>> of_executors_;  // of all their runs
};

class Fence {
 public:
  // All three must outlive it.
  Fence(const access::Pass& pass, const core::Core& core, const History& history)
      : pass_(pass), core_(core), history_(history) {}

  bool shows_flags() const { return pass_.passes(access::Action::view_flags, ""); }
  bool shows_role(std::string_view role) const;
  // Each of these is shown only if what it lies in is, too.
  bool shows_framework(const std::string& id) const;
  bool shows(const History::PastExecutor& executor) const;
  bool shows(const core::Executor& executor) const;
  bool shows(const core::Task& task) const;
  // Precondition: its executor is shown.
  bool shows(const core::TaskSpec& task) const;
  // By a rule of its own, whatever else is shown.
  bool shows_container(const core::Executor& executor) const;

  // Why the caller may not do it at a task's container, or beside it; nullopt: they may.
  std::optional<std::string> why_not(access::Action action, const std::string& container) const;
  // The same of a call of the operator API. Lists and files are judged where they are read.
  std::optional<std::string> why_not(const ::mesos::v1::agent::Call& call) const;
  // The same of reading a file in a sandbox.
  std::optional<std::string> why_not(const SandboxPath& path) const {
    return sandboxes(path.executor_id).why_not(path.framework_id, path.executor_id);
  }
  // Of executors whose ids begin so.
  OpenSandboxes sandboxes(const std::string& prefix) const;

 private:
  // "" if nobody remembers: then only rules for all users match.
  std::string user_of_framework(const std::string& id) const;
  std::string user_of(const History::PastExecutor& executor) const;
  std::string user_of_container(const std::string& container) const;

  const access::Pass& pass_;
  const core::Core& core_;
  const History& history_;
};

}  // namespace synod::agent
