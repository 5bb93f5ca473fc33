// Ports of this machine that the kernel leads to another address (DNAT). The server there sees the
// client's own address, and no process carries the traffic.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "platform/base/result.h"
#include "platform/ports/address.h"

namespace synod::ports {

// Of this machine, leading into a container.
struct MappedPort {
  Address at;  // host "0.0.0.0": all addresses
  std::uint16_t inside = 0;
  bool is_udp = false;
  bool is_published = false;  // meant for everybody, not only for the cluster
};

// In force until it is destroyed or its process ends, however that happens.
class PortRedirects {
 public:
  virtual ~PortRedirects() = default;
};

// All or none, for IPv4 clients that do not call a loopback address. `container` and the ports'
// hosts are IPv4 addresses. It does not check whether a port is in use. It blocks for milliseconds.
// A redirect bypasses a firewall for incoming packets: with one, only published ports are
// redirected.
using RedirectPorts = std::function<Result<std::unique_ptr<PortRedirects>>(
    const std::vector<MappedPort>& ports, const std::string& container)>;

}  // namespace synod::ports
