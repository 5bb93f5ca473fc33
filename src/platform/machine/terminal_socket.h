// ports::TerminalSocket on a Unix socket.
//
// Source   unix(7), SCM_RIGHTS.
#pragma once

#include "platform/ports/terminal_socket.h"

namespace synod::machine {

Result<std::unique_ptr<ports::TerminalSocket>> listen_for_terminal(const std::string& directory,
                                                                   const std::string& name);

}  // namespace synod::machine
