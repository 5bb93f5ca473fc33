// Terminals: new ones for children (pseudo terminals), and the size of any.
//
// Source   pty(7), ioctl_tty(2).
// Threads  any.
#pragma once

#include "platform/machine/posix/descriptor.h"
#include "platform/ports/processes.h"

namespace synod::machine {

struct Terminal {
  Descriptor ours;    // what is written here was typed there; reading gives EIO once nobody has it
  Descriptor theirs;  // a terminal to the program that gets it
};

Result<Terminal> open_terminal(const ports::TerminalSize& size);

Status set_terminal_size(int descriptor, const ports::TerminalSize& size);
// Zeros where it is unknown or the descriptor is no terminal.
ports::TerminalSize terminal_size(int descriptor);

}  // namespace synod::machine
