// Leads clients to the ports that replicas share by the same way as to one container's: DNAT rules
// and the forward chain. So a firewall treats both alike.
//
// The rules lead into a network namespace of this process, which is connected like a container and
// has a second listener for each port. The listeners on the machine itself reserve the ports, and
// serve whoever the rules leave to them.
//
// Source   docs/decisions/network.md.
// Threads  Confined to its Lane.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "network/dataplane/command.h"
#include "network/dataplane/virtual_ips.h"
#include "orchestration/containerizer/network.h"
#include "platform/machine/posix/network_namespace.h"
#include "platform/ports/sockets/port_redirects.h"

namespace synod::cli {

class SharedPorts {
 public:
  using Listeners = std::map<dataplane::Endpoint, dataplane::Target>;

  SharedPorts(ports::Lane& lane, ports::Network& network, ports::DatagramNetwork& datagrams,
              ports::Processes& processes, containerizer::NetworkAddresses addresses);

  // While it is off, all clients reach the listeners on the machine. Open connections stay.
  void enable(bool is_on);
  // The app's published ports that are open on the machine, in place of its earlier ones.
  void set(const std::string& app, const Listeners& listeners,
           const dataplane::VirtualIps::Handler& handler);
  // Cuts all connections. `done` is called on a later turn.
  void uninstall(std::function<void()> done);

 private:
  struct Socket {
    std::unique_ptr<ports::Listener> tcp;
    std::shared_ptr<ports::Datagrams> udp;
  };
  struct Carried {
    // By protocol, port and the port's index in its app.
    std::map<std::tuple<dataplane::Protocol, std::uint16_t, std::size_t>, Socket> sockets;
    std::unique_ptr<ports::PortRedirects> redirects;
  };

  void run(const std::string& script, std::function<void(const Status&)> then);
  void step_after(Duration delay);
  void step();
  void connect();
  void disconnect(std::function<void()> done);
  Status carry(const std::string& app);
  Status listen(const dataplane::Endpoint& endpoint, const dataplane::Target& target,
                Socket* socket);
  void warn(const Error& error);

  ports::Lane& lane_;
  ports::Network& network_;
  ports::DatagramNetwork& datagrams_;
  ports::Processes& processes_;
  const containerizer::NetworkAddresses addresses_;
  const std::string id_;  // as a container's
  dataplane::VirtualIps::Handler handler_;
  bool is_on_ = false;
  std::map<std::string, Listeners> wanted_;
  std::set<std::string> changed_;
  std::optional<machine::NetworkNamespace> space_;
  std::string address_;  // in it
  std::map<std::string, Carried> carried_;
  std::string warned_;
  Instant repaired_at_;
  std::unique_ptr<dataplane::Command> command_;
  ports::Scope step_;
};

}  // namespace synod::cli
