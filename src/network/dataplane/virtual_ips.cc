#include "network/dataplane/virtual_ips.h"

#include <algorithm>

#include "network/names/core/turns.h"
#include "platform/base/text/strings.h"
#include "platform/ports/entropy.h"

namespace synod::dataplane {
namespace {

using names::core::loopback_virtual_ips;

constexpr char localhost[] = "127.0.0.1";
constexpr int virtual_ip_backlog = 4096;

bool carries(const names::core::Port& port, Protocol protocol) {
  return port.number != 0 && port.protocol.find(to_string(protocol)) != std::string::npos;
}

// The scheduler lists the indexes of these ports in a label that users cannot set.
bool is_published(const names::core::App& app, std::size_t port) {
  const auto label = app.labels.find("discovery.published");
  return label != app.labels.end() &&
         std::ranges::count(text::split(label->second, ','), std::to_string(port)) != 0;
}

}  // namespace

VirtualIps::VirtualIps(ports::Lane& lane, ports::Network& network,
                       ports::DatagramNetwork& datagrams, names::Directory& directory,
                       Steering* steering, VirtualIpOptions options, Handler handler)
    : lane_(lane),
      network_(network),
      datagrams_(datagrams),
      directory_(directory),
      steering_(steering),
      options_(std::move(options)),
      handler_(std::move(handler)) {
  directory_.add(*this);
  on_replaced();
}

VirtualIps::~VirtualIps() {
  directory_.remove(*this);
  lane_.cancel(retry_);
}

std::string VirtualIps::address_of(const names::core::Row& row) const {
  const auto is_served = [](const names::core::Port& port) {
    return carries(port, Protocol::tcp) || carries(port, Protocol::udp);
  };
  const auto is_of_tasks = [this](const names::core::Port& port) {
    return options_.is_of_tasks(port.number);
  };
  if (row.app.place == 0 || row.app.place > names::core::places_max ||
      std::ranges::none_of(row.app.ports, is_served)) {
    return "";
  }
  if (is_steered()) {
    return steering_->range().at(row.app.place);
  }
  return std::ranges::any_of(row.app.ports, is_of_tasks) ? ""
                                                         : loopback_virtual_ips.at(row.app.place);
}

void VirtualIps::on_replaced() {
  std::vector<std::string> gone;
  for (const auto& [app, endpoints] : wanted_) {
    if (directory_.table().find(app) == nullptr) {
      gone.push_back(app);
    }
  }
  for (const std::string& app : gone) {
    update(app);
  }
  for (const auto& [app, row] : directory_.table().rows()) {
    update(app);
  }
}

void VirtualIps::on_change(const names::core::Change& change) {
  for (const names::core::AppChange& one : change.apps) {
    update(one.name);
  }
}

VirtualIps::Layout VirtualIps::layout_of(const names::core::Row& row) {
  Layout layout;
  const std::string address = address_of(row);
  for (std::size_t i = 0; i < row.app.ports.size() && !address.empty(); ++i) {
    const names::core::Port& port = row.app.ports[i];
    const auto number = static_cast<std::uint16_t>(port.number);
    const Target target{{row.app.name, i}, {address, number}};
    for (const Protocol protocol : {Protocol::tcp, Protocol::udp}) {
      if (carries(port, protocol) && is_steered()) {
        steer(row, target, protocol, &layout);
      } else if (carries(port, protocol)) {
        layout.listeners[{target.dialed, protocol}] = target;
      }
      for (const std::string& host : {std::string(localhost), options_.machine}) {
        if (carries(port, protocol) && !host.empty() && is_published(row.app, i)) {
          layout.listeners[{{host, number}, protocol}] = {target.destination, {host, number}};
        }
      }
    }
    if (options_.at_localhost && carries(port, Protocol::tcp) && !options_.is_of_tasks(number)) {
      layout.listeners[{{localhost, number}}] = {target.destination, {localhost, number}};
    }
  }
  // The translations stay: they are in place when the first instance becomes ready.
  if (names::core::serving(row).empty() && names::core::wait_of(row.app) == Duration()) {
    layout.listeners.clear();
  }
  return layout;
}

void VirtualIps::steer(const names::core::Row& row, const Target& target, Protocol protocol,
                       Layout* layout) {
  const std::uint16_t number = target.dialed.port;
  std::uint16_t slot = steering_->slot(target.destination.port);
  if (slot == number) {
    // A translation that changes nothing would count as none.
    slot = steering_->slot(row.app.ports.size() + target.destination.port);
  }
  if (slot == 0) {
    failures_[row.app.name][target.dialed] = "the data plane has no free port for it";
    return;
  }
  const ports::Address listener{target.dialed.host, slot};
  layout->listeners[{listener, protocol}] = target;
  layout->translations[{target.dialed, protocol}] = listener;
  layout->translations[{{loopback_virtual_ips.at(row.app.place), number}, protocol}] = listener;
  if (const auto& former = options_.former_container_addresses;
      former && protocol == Protocol::tcp) {
    layout->translations[{{former->at(2 + row.app.place % 253), number}, protocol}] = listener;
  }
}

// Opens what is to be open of the app, and closes the rest.
void VirtualIps::update(const std::string& app) {
  failures_.erase(app);
  incomplete_.erase(app);
  const names::core::Row* row = directory_.table().find(app);
  const Layout layout = row == nullptr ? Layout() : layout_of(*row);
  if (steering_ != nullptr) {
    steering_->set(app, layout.translations);
  }
  std::set<Endpoint>& wanted = wanted_[app];
  for (const Endpoint& endpoint : std::exchange(wanted, {})) {
    const auto socket = sockets_.find(endpoint);
    if (!layout.listeners.contains(endpoint) && socket != sockets_.end() &&
        socket->second.target.destination.app == app) {
      sockets_.erase(socket);
    }
  }
  for (const auto& [endpoint, target] : layout.listeners) {
    wanted.insert(endpoint);
    if (!open(endpoint, target)) {
      incomplete_.insert(app);
    }
  }
  if (row == nullptr) {
    wanted_.erase(app);
  }
  if (!incomplete_.empty() && retry_ == ports::TimerId()) {
    retry_ = lane_.after(backoff_.next(lane_.entropy().next()), [this] { retry(); });
  }
}

bool VirtualIps::open(const Endpoint& endpoint, const Target& target) {
  const std::string& app = target.destination.app;
  if (const std::string* role = reserved_by(endpoint)) {
    sockets_.erase(endpoint);
    failures_[app][target.dialed] =
        "the port is in use by Synod's " + *role + "; give the app another port";
    return true;
  }
  const auto [it, is_new] = sockets_.try_emplace(endpoint);
  if (!is_new && it->second.target.destination.app != app) {
    return false;  // at localhost, the first app has it
  }
  it->second.target = target;
  const Status bound = is_new ? bind(endpoint, &it->second) : Status();
  if (!bound.ok()) {
    sockets_.erase(it);
    note_failure(endpoint, target, bound.error());
  }
  return bound.ok();
}

Status VirtualIps::bind(const Endpoint& endpoint, Socket* socket) {
  if (endpoint.protocol == Protocol::tcp) {
    SYNOD_TRY_ASSIGN(socket->tcp,
                     network_.listen(lane_, endpoint.at, {.backlog = virtual_ip_backlog},
                                     [this, socket](std::unique_ptr<ports::Stream> caller) {
                                       handler_.on_connection(socket->target, std::move(caller));
                                     }));
    return {};
  }
  SYNOD_TRY_ASSIGN(socket->udp,
                   datagrams_.open(lane_, endpoint.at,
                                   [this, socket](const ports::Address& from, ByteView message) {
                                     handler_.on_datagram(socket->target, socket->udp, from,
                                                          message);
                                   }));
  return {};
}

const std::string* VirtualIps::reserved_by(const Endpoint& endpoint) const {
  for (const std::string& host : {endpoint.at.host, std::string("0.0.0.0"), std::string("::")}) {
    const auto it = options_.reserved.find({host, endpoint.at.port});
    if (it != options_.reserved.end() && endpoint.protocol == Protocol::tcp) {
      return &it->second;
    }
  }
  return nullptr;
}

void VirtualIps::reserve(const ServerAddresses& reserved) {
  if (reserved != options_.reserved) {
    options_.reserved = reserved;
    on_replaced();
  }
}

// Only the virtual IP is promised. Whoever listens at exactly that one is taken for another data
// plane of this machine, which leads to the app as well.
void VirtualIps::note_failure(const Endpoint& endpoint, const Target& target, const Error& error) {
  if (endpoint.at.host == localhost) {
    return;
  }
  const std::string& app = target.destination.app;
  if (error.code != ErrorCode::already_exists) {
    failures_[app][target.dialed] = error.message;
    return;
  }
  const std::uint64_t random = lane_.entropy().next();
  const std::string unused =
      "127.95." + std::to_string(random & 255) + "." + std::to_string(random >> 8 & 255);
  Socket trial;
  if (!bind({{unused, endpoint.at.port}, endpoint.protocol}, &trial).ok()) {
    failures_[app][target.dialed] =
        "the port is in use by another program, which listens on all addresses";
  }
}

std::vector<names::PortFailure> VirtualIps::failures(std::size_t count_max) const {
  std::vector<names::PortFailure> all;
  for (auto app = failures_.begin(); app != failures_.end() && all.size() < count_max; ++app) {
    for (const auto& [at, reason] : app->second) {
      all.push_back({app->first, at, reason});
    }
  }
  if (is_steered() && !steering_->trouble().empty()) {
    for (const auto& [endpoint, socket] : sockets_) {
      const std::string& app = socket.target.destination.app;
      if (steering_->is_pending(app) && all.size() < count_max) {
        all.push_back({app, socket.target.dialed, "nftables failed: " + steering_->trouble()});
      }
    }
  }
  all.resize(std::min(all.size(), count_max));
  return all;
}

// An instance itself may have listened there, or another data plane of this machine.
void VirtualIps::retry() {
  retry_ = {};
  for (const std::string& app : std::exchange(incomplete_, {})) {
    update(app);
  }
  if (incomplete_.empty()) {
    backoff_.reset();
  }
}

}  // namespace synod::dataplane
