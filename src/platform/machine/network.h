// TCP, with TLS where asked for.
#pragma once

#include <memory>

#include "platform/base/log.h"
#include "platform/machine/posix/descriptor.h"
#include "platform/ports/network.h"

namespace synod::machine {

std::unique_ptr<ports::Network> make_network(Log& log);

// Over a TCP socket that listens already and does not block.
std::unique_ptr<ports::Listener> make_listener(ports::Lane& lane, Descriptor socket,
                                               ports::Network::Accepted accepted);

}  // namespace synod::machine
