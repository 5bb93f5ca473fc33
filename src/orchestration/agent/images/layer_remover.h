// Removes the files that the containers of deleted apps have written, once these have stopped.
//
// Source   docs/decisions/compose.md.
// Threads  Confined to the main Lane.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "orchestration/agent/os/program.h"

namespace synod::agent {

class LayerRemover {
 public:
  // `store`: the provisioner's directory, which has `layer-removal`.
  LayerRemover(const LauncherPorts& ports, std::string store,
               std::map<std::string, std::string> environment)
      : ports_(ports), store_(std::move(store)), environment_(std::move(environment)) {}

  // As remove_layers.sh takes them, in place of the last list.
  void set_deleted(std::set<std::string> deleted);

 private:
  void run(Duration pause);

  LauncherPorts ports_;
  const std::string store_;
  const std::map<std::string, std::string> environment_;
  std::set<std::string> deleted_;
  std::unique_ptr<Program> program_;
  ports::Scope retry_;
};

}  // namespace synod::agent
