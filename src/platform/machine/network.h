// TCP, with TLS where asked for.
#pragma once

#include <memory>

#include "platform/base/log.h"
#include "platform/ports/network.h"

namespace synod::machine {

std::unique_ptr<ports::Network> make_network(Log& log);

}  // namespace synod::machine
