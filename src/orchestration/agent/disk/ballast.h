// Space that the agent holds, and gives to the others once a namespace has taken all the rest. It
// is a deleted file that stays open, so it is in no backup and ends with the agent.
//
// Threads  Confined to the main Lane; opens the file on the journal Lane.
#pragma once

#include <memory>

#include "orchestration/agent/io/piped_program.h"
#include "orchestration/agent/os/launcher_ports.h"

namespace synod::agent {

class Ballast {
 public:
  // `shell` has the work directory and the environment.
  Ballast(const LauncherPorts& ports, ports::ProcessSpec shell)
      : ports_(ports), shell_(std::move(shell)) {}

  // Does nothing while it is held, or for a while after a failure.
  void hold(std::int64_t size_bytes);
  void release();
  bool is_pending() const { return program_ != nullptr; }

 private:
  LauncherPorts ports_;
  const ports::ProcessSpec shell_;
  Instant retry_at_;
  std::unique_ptr<PipedProgram> program_;
  std::shared_ptr<ports::File> file_;
  ports::Scope scope_;
};

}  // namespace synod::agent
