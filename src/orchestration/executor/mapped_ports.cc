#include "orchestration/executor/mapped_ports.h"

#include <utility>

namespace synod::executor {
namespace {

constexpr Duration shared_port_interval = Duration::seconds(1);

}  // namespace

MappedPorts::MappedPorts(ports::Lane& lane, ports::Network& network,
                         ports::DatagramNetwork& datagrams, ports::RedirectPorts redirect,
                         std::function<void(const std::string&)> warn)
    : lane_(lane),
      network_(network),
      redirect_(std::move(redirect)),
      warn_(std::move(warn)),
      tcp_(lane, network),
      udp_(lane, datagrams) {}

Status MappedPorts::listen(const ports::MappedPort& port, const std::string& container) {
  const auto at = [&](const std::string& host) {
    const ports::Address outside{host, port.at.port};
    const ports::Address inside{container, port.inside};
    return port.is_udp ? udp_.forward(outside, inside) : tcp_.forward(outside, inside);
  };
  const Status listening = at(port.at.host);
  // The machine may have no IPv6, or another program the port for IPv6 alone.
  return !listening && port.at.host == "::" ? at("0.0.0.0") : listening;
}

// The resolvers of tasks have port 53 at addresses of their own, so nobody can have it at all.
Result<std::vector<ports::MappedPort>> MappedPorts::listen_where_free(
    const ports::MappedPort& port, const std::string& container) {
  constexpr std::uint16_t dns_port = 53;
  const Status listening = listen(port, container);
  if (listening) {
    return std::vector{port};
  }
  if (port.at.port != dns_port || (port.at.host != "::" && port.at.host != "0.0.0.0")) {
    return listening.error();
  }
  // Another container that has the port has it here too.
  std::vector<ports::MappedPort> open = {port};
  open[0].at.host = "127.0.0.1";
  SYNOD_TRY(listen(open[0], container));
  for (const ports::Address& own : network_.local_addresses()) {
    ports::MappedPort one = port;
    one.at.host = own.host;
    if (listen(one, container)) {
      open.push_back(std::move(one));
    }
  }
  return open;
}

Status MappedPorts::open(const std::vector<ports::MappedPort>& all, const std::string& container) {
  std::vector<ports::MappedPort> by_rules;
  for (const ports::MappedPort& wanted : all) {
    SYNOD_TRY_ASSIGN(const auto listening, listen_where_free(wanted, container));
    for (ports::MappedPort port : listening) {
      port.at.host = port.at.host == "::" ? "0.0.0.0" : port.at.host;
      if (!ports::is_loopback(port.at) && !port.at.host.contains(':')) {
        by_rules.push_back(std::move(port));
      }
    }
  }
  if (by_rules.empty() || !redirect_) {
    return {};
  }
  if (auto made = redirect_(by_rules, container); made) {
    redirects_.push_back(std::move(*made));
  } else {
    warn_("synod: warning: mapped ports are relayed, which hides the clients' addresses: " +
          made.error().message);
  }
  return {};
}

void MappedPorts::open_when_free(const ports::MappedPort& port, const std::string& container) {
  if (!open({port}, container)) {
    lane_.after(shared_port_interval,
                scope_.wrap([this, port, container] { open_when_free(port, container); }));
  }
}

void MappedPorts::withdraw() {
  scope_.reset();
  redirects_.clear();
}

}  // namespace synod::executor
