// Where an OCI runtime hands over the terminal that it has made inside a container.
//
// Source   runc, docs/terminals.md: --console-socket.
// Threads  Confined to one Lane.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "platform/base/result.h"
#include "platform/ports/stream.h"

namespace synod::ports {

class TerminalSocket {
 public:
  // The terminal hangs up once both this and its Stream are gone.
  virtual ~TerminalSocket() = default;
  // Our side of the terminal, not attached yet. It never waits: the runtime must have ended.
  virtual Result<std::unique_ptr<Stream>> receive() = 0;
};

// Makes the socket `name` in a directory, whose path may have any length.
using ListenForTerminal = std::function<Result<std::unique_ptr<TerminalSocket>>(
    const std::string& directory, const std::string& name)>;

}  // namespace synod::ports
