// UDP.
#pragma once

#include <memory>

#include "platform/ports/datagrams.h"

namespace synod::machine {

std::unique_ptr<ports::DatagramNetwork> make_datagram_network();

}  // namespace synod::machine
