// Finds the program behind a connection in /proc: by its socket, or, in a container with a network
// of its own, by its address. Those that called last are looked at first, then the youngest.
//
// Source  proc(5), sock_diag(7).
#pragma once

#include <memory>

#include "platform/ports/callers.h"

namespace synod::machine {

std::unique_ptr<ports::Callers> make_callers();

}  // namespace synod::machine
