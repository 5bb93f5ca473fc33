// DNS, virtual IPs, the container overlay and the tunnel of one machine, by the table in a
// Directory.
//
// Threads  Confined to its Lane, where DNS and UDP are served; connections go to the workers.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "network/dataplane/coordinator_relay.h"
#include "network/dataplane/firewall_probe.h"
#include "network/dataplane/gateway.h"
#include "network/dataplane/group_names.h"
#include "network/dataplane/overlay.h"
#include "network/dataplane/overlay_probe.h"
#include "network/dataplane/policy.h"
#include "network/dataplane/standby_addresses.h"
#include "network/dataplane/tunnel.h"
#include "network/dataplane/tunnel_probe.h"
#include "network/dataplane/virtual_ips.h"
#include "network/names/dns_server.h"

namespace synod::dataplane {

struct DataplanePorts {
  ports::Lane& lane;
  // For what listens, and passes to a successor.
  ports::Network& network;
  ports::DatagramNetwork& listening_datagrams;
  // For what is sent on callers' behalf.
  ports::DatagramNetwork& datagrams;
  ports::Processes& processes;
  std::vector<Worker*> workers;
  names::calls::Sink& counts;
  names::calls::CallerFinder* finder = nullptr;
  // See Tunnel::Host.
  std::vector<std::string> tunnel_environment = {};
  std::function<void(const TunnelPlan&)> tunnel_applied = {};
  decltype(PolicyMachine::uid_of) uid_of = {};  // needed with a tunnel
};

struct DataplaneOptions {
  std::string address;  // of this machine, as its agent advertises it
  GatewayOptions gateway;
  std::optional<VirtualIpOptions> virtual_ips;  // nullopt: names resolve to machines
  std::optional<SteeringOptions> steering;      // nullopt: virtual IPs are loopback addresses
  std::optional<CoordinatorRelayOptions> coordinators;  // needs `steering`
  std::optional<names::core::IpRange> overlay;
  std::string overlay_subnet;  // empty: it follows from `address`
  std::optional<TunnelOptions> tunnel;

  // These answer for the cluster's zones alone.
  std::vector<ports::Address> dns_of_machine;
  std::vector<ports::Address> dns_of_others;  // whose clients reach no virtual IP
  // These forward all other queries.
  std::vector<ports::Address> resolvers_of_tasks;
  std::vector<ports::Address> resolvers_of_containers;
  std::string container_gateway;  // this machine, as its containers see it
};

// What it does not continue is removed from the kernel.
struct Successor {
  bool steers = true;
  bool has_overlay = true;
  bool has_tunnel = true;
};

class Dataplane {
 public:
  Dataplane(const DataplanePorts& ports, names::Directory& directory, DataplaneOptions options);
  ~Dataplane() { lane_.cancel(timer_); }

  // The text of the machine's resolv.conf.
  void forward_by(std::string_view resolv_conf);
  void reserve(const ServerAddresses& reserved);
  void set_tasks(std::vector<TaskNetwork> tasks);
  std::vector<names::PortFailure> failures(std::size_t count_max) const;
  // "": containers reach the app where its instances are.
  std::string address_for_containers(const names::core::Row& row) const;
  std::size_t connections() const {
    return gateway_.connections() + (coordinators_ != nullptr ? coordinators_->connections() : 0);
  }

  // A successor has the listeners and the kernel's rules. Connections to apps are still carried.
  void retire(const Successor& successor);
  // Whether it has the tunnel, which retire() leaves running.
  bool holds_tunnel() const { return tunnel_ != nullptr && !tunnel_->is_frozen(); }
  // Whether other machines still send into it.
  bool is_tunnel_expected() const { return !tunnel_->plan().is_listed_without_key; }
  void leave_tunnel_to_successor() { tunnel_->freeze(); }
  void remove_tunnel() {
    tunnel_->uninstall([] {});
  }
  // Removes what it has put into the kernel, unless retired. `done` is called on a later turn.
  void uninstall(std::function<void()> done);

 private:
  void start_virtual_ips(const DataplanePorts& ports, names::Directory& directory);
  void start_tunnel(const DataplanePorts& ports, names::Directory& directory);
  void start_dns(const DataplanePorts& ports, names::Directory& directory);
  void refresh_addresses();
  void refresh_addresses_within(Duration delay);

  ports::Lane& lane_;
  ports::Network& network_;
  const DataplaneOptions options_;
  Gateway gateway_;
  names::DnsForwarder forwarder_;
  std::unique_ptr<Steering> steering_;
  std::unique_ptr<VirtualIps> virtual_ips_;
  std::unique_ptr<CoordinatorRelay> coordinators_;
  std::unique_ptr<Policy> policy_;
  std::unique_ptr<Tunnel> tunnel_;
  std::unique_ptr<TunnelProbe> tunnel_probe_;
  std::unique_ptr<Overlay> overlay_;
  std::unique_ptr<OverlayProbe> overlay_probe_;
  std::unique_ptr<FirewallProbe> firewall_probe_;
  std::unique_ptr<GroupNames> group_names_;
  std::unique_ptr<StandbyAddresses> standby_addresses_;
  std::unique_ptr<names::DnsServer> dns_;
  ports::TimerId timer_;
  Instant refresh_at_ = Instant::max();
  ports::Scope refresh_;
};

}  // namespace synod::dataplane
