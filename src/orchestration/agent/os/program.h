// Another program, run to its end for what it does and says. It dies with the agent.
//
// Threads  Confined to the main Lane; what it wrote is read on the journal Lane.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "orchestration/agent/os/launcher_ports.h"
#include "platform/ports/scope.h"

namespace synod::agent {

struct ProgramEnd {
  ports::ExitStatus status;
  std::string output;
  std::string errors;

  bool well() const { return status.code == 0; }
};

class Program {
 public:
  using Ended = std::function<void(const ProgramEnd&)>;

  // Its output goes through files in spec.directory, which is its own. `ended` is called once, on a
  // later turn; a program that cannot be started ends with 127 and the reason in `errors`. `begun`
  // is called once it has its descriptors, or never will have: also if we are gone by then.
  Program(const LauncherPorts& ports, ports::ProcessSpec spec, Ended ended,
          std::function<void()> begun = {});
  // Ends it, with all that it started.
  ~Program();
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

 private:
  void started(Result<std::unique_ptr<ports::Child>> child);
  void read(const ports::ExitStatus& status);

  LauncherPorts ports_;
  std::string directory_;
  Ended ended_;
  std::unique_ptr<ports::Child> child_;
  std::unique_ptr<ports::ProcessWatch> watch_;
  bool over_ = false;
  std::shared_ptr<bool> wanted_ = std::make_shared<bool>(true);  // shared with a start under way
  ports::Scope scope_;
};

// What a program said last of its failure: the msg of a log line, or the line.
std::string last_words(const std::string& errors);

}  // namespace synod::agent
