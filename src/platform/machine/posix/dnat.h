// ports::RedirectPorts by nftables.
//
// Each call makes a table that belongs to its netlink socket (Linux 5.12). The kernel removes such
// a table with the process, and nobody else can change or flush it.
//
// Source   docs/decisions/network.md; linux/netfilter/nf_tables.h.
#pragma once

#include "platform/ports/sockets/port_redirects.h"

namespace synod::machine {

Result<std::unique_ptr<ports::PortRedirects>> redirect_ports(std::vector<ports::MappedPort> ports,
                                                             const std::string& container);
// For an address that outlives the rules: their TCP connections stay open.
Result<std::unique_ptr<ports::PortRedirects>> redirect_to_proxy(
    std::vector<ports::MappedPort> ports, const std::string& proxy);

}  // namespace synod::machine
