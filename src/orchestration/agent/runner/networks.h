// Networks of containers' own, as far as this machine has them: found out at the start, and put in
// order after each that ended.
//
// Threads  Confined to the main Lane.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "orchestration/agent/os/launcher_ports.h"
#include "orchestration/agent/os/program.h"

namespace synod::agent {

struct NetworksOptions {
  std::string directory;                           // for programs to run in
  std::map<std::string, std::string> environment;  // theirs
  bool is_possible = true;                         // no container here could have one
};

class Networks {
 public:
  Networks(const LauncherPorts& ports, NetworksOptions options);
  ~Networks();
  Networks(const Networks&) = delete;
  Networks& operator=(const Networks&) = delete;

  // Takes away the networks of this agent's groups that do not run any more, then tries. `groups`:
  // those that its journal names; its directory names those whose end was journaled before.
  void start(std::set<std::string> groups, std::set<std::string> running);
  // "host, none and bridge", perhaps with a warning; "host and none; bridge is not possible: ...";
  // empty: not known yet.
  std::string in_words() const;
  // Empty also while it is not known.
  const std::string& why_not() const { return why_not_; }
  void repeat_failed_trial() {
    if (is_open_ && !why_not_.empty()) {
      ask([](const std::string&) {});
    }
  }
  // On a later turn, as soon as it is known: why there can be none; empty: there can.
  void ask(std::function<void(const std::string& why_not)> answer);
  // Runs the script that makes one for a group. Precondition: there can be any (ask).
  void provide(const std::string& script, std::function<void(const Status&)> made);
  // A container is gone, or all of a group's.
  void release(const std::string& container);

 private:
  void run(const std::string& script, std::function<void(const ProgramEnd&)> then);
  void run_trial();
  void decide(const std::string& why_not);
  void go_on();
  void repair_later();

  LauncherPorts ports_;
  NetworksOptions options_;
  bool decided_ = false;
  bool is_open_ = false;    // its records were read, so a trial can run
  bool was_asked_ = false;  // a container may still be on its way
  bool is_repair_planned_ = false;
  bool is_repair_due_ = false;
  std::string why_not_;
  std::string warning_;
  std::vector<std::function<void(const std::string&)>> waiting_;
  std::vector<std::string> gone_;  // containers whose network is to be put in order
  struct Wish {
    std::string script;
    std::function<void(const Status&)> made;
  };
  std::deque<Wish> wishes_;
  std::unique_ptr<Program> program_;
  ports::Scope scope_;
};

}  // namespace synod::agent
