// Ports of this machine that lead into a task's container.
//
// The executor listens at each, so that a port that another process has is an error, and none can
// take it later. DNAT rules lead IPv4 clients past these sockets. The forwarders carry the rest:
// loopback, IPv6, and everything where the rules cannot be installed.
//
// Source   docs/decisions/network.md.
// Threads  Confined to its Lane.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "orchestration/executor/forwarder.h"
#include "orchestration/executor/udp_forwarder.h"
#include "platform/ports/sockets/port_redirects.h"

namespace synod::executor {

class MappedPorts {
 public:
  // `redirect` may be unset. `warn` tells the task's owner.
  MappedPorts(ports::Lane& lane, ports::Network& network, ports::DatagramNetwork& datagrams,
              ports::RedirectPorts redirect, std::function<void(const std::string&)> warn);

  Status open(const std::vector<ports::MappedPort>& all, const std::string& container);
  // Another task of the group may have the port, and end before this one.
  void open_when_free(const ports::MappedPort& port, const std::string& container);
  // The task has ended, and another may get its address.
  void withdraw();

 private:
  // Returns the addresses at which it is open.
  Result<std::vector<ports::MappedPort>> listen_where_free(const ports::MappedPort& port,
                                                           const std::string& container);
  Status listen(const ports::MappedPort& port, const std::string& container);

  ports::Lane& lane_;
  ports::Network& network_;
  const ports::RedirectPorts redirect_;
  const std::function<void(const std::string&)> warn_;
  Forwarder tcp_;
  UdpForwarder udp_;
  std::vector<std::unique_ptr<ports::PortRedirects>> redirects_;
  ports::Scope scope_;
};

}  // namespace synod::executor
