// A server can also listen on a file: a Unix socket, whose absolute path stands for the host of an
// Address or a HostPort. Only root and who runs the server reach it; its callers have the same
// address. What holds for loopback addresses does not hold for it, for no browser comes this way.
#pragma once

#include <string>

namespace synod::ports {

inline bool is_socket_path(const std::string& host) { return host.starts_with('/'); }

}  // namespace synod::ports
