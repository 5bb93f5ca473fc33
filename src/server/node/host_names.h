// The names that a machine asks to have in its certificate.
#pragma once

#include <string>
#include <vector>

#include "platform/ports/host.h"

namespace synod::cli {

// Its host name, also without the domain, and the reverse lookup of its address, which Java clients
// verify. Blocks on the resolver.
std::vector<std::string> own_host_names(const ports::Host& host, const std::string& address);

}  // namespace synod::cli
