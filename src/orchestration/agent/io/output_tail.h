// What a task writes from now on, to one client: its files in the sandbox, as they grow.
//
// Threads  Confined to the main Lane; files are read on the journal Lane.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>

#include "orchestration/agent/io/files.h"
#include "orchestration/agent/io/process_io.h"
#include "orchestration/agent/os/launcher_ports.h"
#include "platform/ports/scope.h"

namespace synod::agent {

class OutputTail {
 public:
  // `over` is called once, on a later turn: the client has gone, or has had everything.
  OutputTail(const LauncherPorts& ports, std::string sandbox, std::unique_ptr<ProcessOutput> to,
             std::function<void()> over);
  OutputTail(const OutputTail&) = delete;
  OutputTail& operator=(const OutputTail&) = delete;

  // The task has ended: what is there by now is all.
  void finish() { finishing_ = true; }

 private:
  using Pieces = std::array<Piece, 2>;  // of stdout and stderr

  void look();
  void seen(const Pieces& pieces);

  LauncherPorts ports_;
  const std::string sandbox_;
  std::unique_ptr<ProcessOutput> to_;
  std::function<void()> over_;
  std::array<std::uint64_t, 2> offsets_{};
  bool begun_ = false;
  bool finishing_ = false;
  ports::Scope scope_;
};

}  // namespace synod::agent
