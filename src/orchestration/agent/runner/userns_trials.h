// Finds out whether this agent can give a team user namespaces, when a container first wants one.
// Only success is remembered, since an operator may remove the cause of a failure.
//
// Threads  Confined to the main Lane.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "orchestration/agent/os/program.h"

namespace synod::agent {

class UsernsTrials {
 public:
  using Answer = std::function<void(const std::string& why_not)>;  // empty: it can

  UsernsTrials(const LauncherPorts& ports, std::string directory)
      : ports_(ports), directory_(std::move(directory)) {}

  // `script`: containerizer::userns_trial_script. The answer may come during the call.
  void ask(std::string script, Answer answer);

 private:
  struct Question {
    std::string script;
    Answer answer;
  };

  void run_first();
  void finish_first(const std::string& why_not);

  LauncherPorts ports_;
  std::string directory_;
  std::set<std::string> passed_;
  std::deque<Question> waiting_;
  std::unique_ptr<Program> program_;
  ports::Scope scope_;
};

}  // namespace synod::agent
