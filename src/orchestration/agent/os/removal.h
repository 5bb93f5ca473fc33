// Removes trees of files, one after the other, by a program: a tree of many files would hold others
// up. Where none can be started, as on a disk that takes no more files, one tree is removed here.
//
// Threads  Confined to the main Lane.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/agent/os/launcher_ports.h"
#include "orchestration/agent/os/program.h"
#include "platform/ports/scope.h"

namespace synod::agent {

class Removal {
 public:
  // `directory` is its own, made when it is needed.
  Removal(const LauncherPorts& ports, std::string directory,
          std::map<std::string, std::string> environment);

  // What is not there counts as removed; a failure is logged, and not tried again.
  void remove(const std::vector<std::string>& paths);
  bool busy() const { return busy_; }

 private:
  void begin();
  void run();
  void remove_here(const std::vector<std::string>& paths);

  LauncherPorts ports_;
  std::string directory_;
  std::map<std::string, std::string> environment_;
  std::vector<std::string> waiting_;
  std::unique_ptr<Program> program_;
  bool busy_ = false;
  ports::Scope scope_;
};

}  // namespace synod::agent
