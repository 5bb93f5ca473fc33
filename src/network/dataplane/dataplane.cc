#include "network/dataplane/dataplane.h"

#include <algorithm>

#include "network/names/dns/answers.h"
#include "network/names/dns/resolv_conf.h"

namespace synod::dataplane {
namespace {

constexpr Duration addresses_refresh_interval = Duration::seconds(10);
// Published ports must follow a floating address.
constexpr Duration published_refresh_interval = Duration::millis(500);

}  // namespace

Dataplane::Dataplane(const DataplanePorts& ports, names::Directory& directory,
                     DataplaneOptions options)
    : lane_(ports.lane),
      network_(ports.network),
      options_(std::move(options)),
      gateway_(ports.lane, ports.datagrams, directory, ports.workers, ports.counts, ports.finder,
               options_.gateway),
      forwarder_(ports.lane, ports.network, ports.datagrams) {
  if (options_.virtual_ips) {
    start_virtual_ips(ports, directory);
  }
  refresh_addresses();
  if (options_.tunnel) {
    start_tunnel(ports, directory);
  }
  if (options_.overlay) {
    overlay_ = std::make_unique<Overlay>(lane_, ports.processes, directory, *options_.overlay,
                                         options_.address, options_.overlay_subnet);
    overlay_probe_ = std::make_unique<OverlayProbe>(lane_, network_, directory.table(), *overlay_);
  }
  start_dns(ports, directory);
  if (steering_ != nullptr) {
    firewall_probe_ =
        std::make_unique<FirewallProbe>(lane_, ports.processes, directory.table(),
                                        std::bind_front(&Gateway::hosts_container, &gateway_));
  }
}

void Dataplane::start_tunnel(const DataplanePorts& ports, names::Directory& directory) {
  const auto virtual_ip_of = [this](const names::core::Row& row) {
    return virtual_ips_ == nullptr ? "" : virtual_ips_->address_of(row);
  };
  policy_ = std::make_unique<Policy>(lane_, ports.processes, directory,
                                     PolicyMachine{ports.uid_of, virtual_ip_of});
  tunnel_ = std::make_unique<Tunnel>(
      Tunnel::Host{lane_, network_, ports.processes, ports.tunnel_environment, ports.tunnel_applied,
                   std::bind_front(&Policy::set_tunnel, policy_.get())},
      directory, *options_.tunnel);
  tunnel_probe_ = std::make_unique<TunnelProbe>(lane_, ports.listening_datagrams, tunnel_->plan(),
                                                options_.address);
}

void Dataplane::set_tasks(std::vector<TaskNetwork> tasks) {
  if (policy_ != nullptr) {
    policy_->set_tasks(std::move(tasks));
  }
}

void Dataplane::refresh_addresses() {
  std::set<std::string> addresses{options_.address};
  for (const ports::Address& own : network_.local_addresses()) {
    addresses.insert(own.host);
  }
  if (virtual_ips_ != nullptr) {
    virtual_ips_->set_addresses(addresses);
  }
  gateway_.set_machine_addresses(std::move(addresses));
  const bool publishes = virtual_ips_ != nullptr && virtual_ips_->publishes_ports();
  refresh_at_ = Instant::max();
  refresh_addresses_within(publishes ? published_refresh_interval : addresses_refresh_interval);
}

void Dataplane::refresh_addresses_within(Duration delay) {
  if (lane_.now() + delay < refresh_at_) {
    refresh_at_ = lane_.now() + delay;
    refresh_.reset();
    lane_.after(delay, refresh_.wrap([this] { refresh_addresses(); }));
  }
}

void Dataplane::start_virtual_ips(const DataplanePorts& ports, names::Directory& directory) {
  if (options_.steering) {
    Steering::Handler handler;
    handler.applied = [this] { dns_->answer_waiting(); };
    handler.unavailable = [this] {
      virtual_ips_->on_replaced();
      dns_->answer_waiting();
    };
    handler.lost = [this] {
      if (tunnel_ != nullptr) {
        tunnel_->repair();
        policy_->repair();
      }
    };
    steering_ = std::make_unique<Steering>(lane_, network_, ports.listening_datagrams,
                                           ports.processes, *options_.steering, handler);
  }
  VirtualIpOptions options = *options_.virtual_ips;
  options.machine = options_.address;
  // The app may be the first to publish a port, which must not wait for the slow refresh.
  options.on_published = [this, tell = options.on_published](const auto&... what) {
    refresh_addresses_within(published_refresh_interval);
    if (tell) {
      tell(what...);
    }
  };
  virtual_ips_ =
      std::make_unique<VirtualIps>(lane_, network_, ports.listening_datagrams, directory,
                                   steering_.get(), std::move(options), gateway_.handler());
  if (steering_ != nullptr && options_.coordinators) {
    coordinators_ = std::make_unique<CoordinatorRelay>(lane_, network_, directory, *steering_,
                                                       *options_.coordinators);
  }
}

void Dataplane::start_dns(const DataplanePorts& ports, names::Directory& directory) {
  const auto for_machine = [this](const names::core::Row& row) {
    return virtual_ips_ == nullptr ? "" : virtual_ips_->address_of(row);
  };
  const auto for_containers = [this](const names::core::Row& row) {
    return address_for_containers(row);
  };
  std::vector<names::DnsPlace> places;
  places.reserve(options_.dns_of_machine.size() + options_.dns_of_others.size());
  for (const ports::Address& at : options_.dns_of_machine) {
    places.push_back({at, for_machine});
  }
  for (const ports::Address& at : options_.dns_of_others) {
    places.push_back({at});
  }
  for (const ports::Address& at : options_.resolvers_of_tasks) {
    places.push_back({at, for_machine, [](const ports::Address&) { return true; }});
  }
  for (const ports::Address& at : options_.resolvers_of_containers) {
    // Neighbours of this machine can send there too.
    places.push_back(
        {at, for_containers,
         [this](const ports::Address& from) { return gateway_.is_container(from.host); },
         options_.container_gateway});
  }
  names::DnsOptions dns;
  dns.forwarder = &forwarder_;
  dns.reaches_container = [this](const names::core::Instance& instance) {
    return gateway_.hosts_container(instance) ||
           (overlay_ != nullptr && overlay_->reaches(instance));
  };
  dns.is_container_address = [this](const std::string& address) {
    const auto has_it = [&address](const auto& peer) { return peer.second.contains(address); };
    return gateway_.is_container(address) ||
           (overlay_ != nullptr && std::ranges::any_of(overlay_->peers(), has_it));
  };
  group_names_ = std::make_unique<GroupNames>(
      directory, steering_.get(),
      GroupNames::Machine{
          [this](const std::string& address) { return gateway_.is_machine(address); },
          dns.reaches_container});
  if (overlay_ != nullptr) {
    overlay_->on_peers_changed([this] {
      group_names_->on_replaced();
      if (standby_addresses_ != nullptr) {
        standby_addresses_->on_replaced();
      }
    });
  }
  dns.local_answer = [this](const ports::Address& from, const names::dns::Question& question) {
    if (names::dns::is_cluster_name(question)) {
      return coordinators_ != nullptr ? coordinators_->answer(question) : std::nullopt;
    }
    return gateway_.is_container(from.host) ? group_names_->answer(from.host, question)
                                            : std::nullopt;
  };
  if (steering_ != nullptr) {
    dns.virtual_ips = steering_->range();
    dns.is_steered = [this] { return steering_->is_available(); };
    standby_addresses_ =
        std::make_unique<StandbyAddresses>(directory, *steering_, dns.reaches_container);
  }
  dns.is_pending = [this](const names::core::Row& row) {
    return (virtual_ips_ != nullptr && virtual_ips_->is_pending(row.app.name)) ||
           (steering_ != nullptr && steering_->trouble().empty() &&
            steering_->is_pending(row.app.name));
  };
  dns_ = std::make_unique<names::DnsServer>(lane_, network_, ports.listening_datagrams, directory,
                                            std::move(places), std::move(dns));
}

void Dataplane::forward_by(std::string_view resolv_conf) {
  constexpr std::uint16_t dns_port = 53;
  std::vector<ports::Address> servers;
  for (std::string& host : names::dns::name_servers_in(resolv_conf)) {
    const ports::Address server{std::move(host), dns_port};
    // The machine itself may use our resolver.
    if (!std::ranges::contains(options_.resolvers_of_tasks, server) &&
        !std::ranges::contains(options_.resolvers_of_containers, server)) {
      servers.push_back(server);
    }
  }
  forwarder_.set_servers(std::move(servers));
}

void Dataplane::reserve(const ServerAddresses& reserved) {
  if (virtual_ips_ != nullptr) {
    virtual_ips_->reserve(reserved);
  }
}

std::vector<names::PortFailure> Dataplane::failures(std::size_t count_max) const {
  std::vector<names::PortFailure> all;
  if (virtual_ips_ != nullptr) {
    all = virtual_ips_->failures(count_max);
  }
  if (tunnel_probe_ != nullptr) {
    all.append_range(tunnel_probe_->failures(count_max - all.size()));
  }
  if (overlay_probe_ != nullptr) {
    const auto more = overlay_probe_->failures(count_max - all.size());
    all.append_range(more);
  }
  if (firewall_probe_ != nullptr) {
    const auto more = firewall_probe_->failures(count_max - all.size());
    all.append_range(more);
  }
  if (policy_ != nullptr) {
    all.append_range(policy_->failures(count_max - all.size()));
  }
  return all;
}

std::string Dataplane::address_for_containers(const names::core::Row& row) const {
  return virtual_ips_ != nullptr && virtual_ips_->is_steered() ? virtual_ips_->address_of(row) : "";
}

void Dataplane::retire(const Successor& successor) {
  if (steering_ != nullptr) {
    successor.steers ? steering_->freeze() : steering_->uninstall([] {});
  }
  if (overlay_ != nullptr) {
    successor.has_overlay ? overlay_->freeze() : overlay_->uninstall([] {});
  }
  if (coordinators_ != nullptr && successor.steers) {
    coordinators_->drain();
  }
  if (tunnel_ != nullptr && successor.has_tunnel) {
    tunnel_->freeze();
  }
  if (policy_ != nullptr) {
    successor.has_tunnel ? policy_->freeze() : policy_->uninstall([] {});
  }
  tunnel_probe_.reset();
  overlay_probe_.reset();
  firewall_probe_.reset();
  gateway_.drain();
}

void Dataplane::uninstall(std::function<void()> done) {
  auto last = [this, done = std::move(done)] {
    tunnel_ != nullptr ? policy_->uninstall([this, done] { tunnel_->uninstall(done); }) : done();
  };
  auto then = [this, last = std::move(last)] {
    overlay_ != nullptr ? overlay_->uninstall(last) : last();
  };
  if (steering_ != nullptr) {
    steering_->uninstall(std::move(then));
  } else {
    refresh_.reset();
    lane_.cancel(timer_);
    timer_ = lane_.after(Duration(), std::move(then));
  }
}

}  // namespace synod::dataplane
