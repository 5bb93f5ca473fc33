// UDP.
#pragma once

#include <memory>

#include "platform/machine/posix/descriptor.h"
#include "platform/ports/datagrams.h"

namespace synod::machine {

std::unique_ptr<ports::DatagramNetwork> make_datagram_network();

// Over a UDP socket that is bound already.
std::unique_ptr<ports::Datagrams> make_datagrams(ports::Lane& lane, Descriptor socket,
                                                 ports::DatagramNetwork::Received received);

}  // namespace synod::machine
