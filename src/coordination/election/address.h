// The address at which a candidate can be reached, from the data of its znode.
//
// Source   Mesos 1.11, MasterInfo as JSON. App schedulers write only its `address`.
// Threads  a pure function.
#pragma once

#include <optional>

#include "platform/base/bytes.h"
#include "platform/ports/address.h"

namespace synod::election {

// The host is the first that is not empty of address.ip, address.hostname and hostname; the port
// is address.port, else port. nullopt if the data is not JSON or lacks either.
std::optional<ports::HostPort> candidate_address(ByteView data);

}  // namespace synod::election
