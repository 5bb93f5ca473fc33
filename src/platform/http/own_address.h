// Whether a caller is on this machine, for access::Rules::is_own_address: who calls a server by the
// machine's address, on which it may listen alone, comes from that address, not from loopback.
#pragma once

#include <functional>

#include "platform/ports/network.h"

namespace synod::http {

// `network` lives longer than the answer.
std::function<bool(const ports::Address&)> own_addresses_of(const ports::Network& network);

}  // namespace synod::http
