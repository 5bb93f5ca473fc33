#include "network/dataplane/virtual_ips.h"

#include <algorithm>

#include "network/names/core/route_labels.h"
#include "network/names/core/turns.h"
#include "platform/base/text/strings.h"
#include "platform/ports/entropy.h"

namespace synod::dataplane {
namespace {

using names::core::loopback_virtual_ips;

constexpr char localhost[] = "127.0.0.1";
constexpr int virtual_ip_backlog = 4096;
// A step ends with the app that reaches this number.
constexpr std::size_t ports_in_a_step = 256;
constexpr Duration between_steps = Duration::millis(1);
constexpr std::size_t few_listeners = 64;

bool carries(const names::core::Port& port, Protocol protocol) {
  return port.number != 0 && port.protocol.contains(to_string(protocol));
}

// The scheduler lists the indexes of these ports in a label that users cannot set.
std::set<std::string_view> published_indexes(const names::core::App& app) {
  const auto label = app.labels.find("discovery.published");
  if (label == app.labels.end()) {
    return {};
  }
  const auto indexes = text::split(label->second, ',');
  return {indexes.begin(), indexes.end()};
}

bool takes_calls(const names::core::Row& row) {
  return !names::core::serving(row).empty() || names::core::wait_of(row.app) != Duration() ||
         row.app.labels.contains(names::core::routes_label);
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
  work(SIZE_MAX);  // a predecessor serves until all of its sockets and rules are taken over
}

VirtualIps::~VirtualIps() {
  directory_.remove(*this);
  lane_.cancel(retry_);
  lane_.cancel(step_);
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
  for (const auto& [app, endpoints] : wanted_) {
    enqueue(app);
  }
  for (const auto& [app, row] : directory_.table().rows()) {
    enqueue(app);
  }
  work(ports_in_a_step);
}

void VirtualIps::on_change(const names::core::Change& change) {
  for (const names::core::AppChange& one : change.apps) {
    const names::core::Row* row = directory_.table().find(one.name);
    const auto known = wanted_.find(one.name);
    // Instances matter only when the first becomes ready, or the last goes.
    if (one.app || row == nullptr || known == wanted_.end() || failures_.contains(one.name) ||
        known->second.empty() == takes_calls(*row)) {
      enqueue(one.name);
    }
  }
  work(ports_in_a_step);
}

void VirtualIps::enqueue(const std::string& app) {
  const names::core::Row* row = directory_.table().find(app);
  const auto known = port_counts_.find(app);
  queue_.emplace(1 + std::max(row == nullptr ? 0 : row->app.ports.size(),
                              known == port_counts_.end() ? 0 : known->second),
                 app);
}

// Many changes can arrive in one turn, so they share the step.
void VirtualIps::work(std::size_t ports_max) {
  while (!queue_.empty() && ports_in_step_ < ports_max) {
    const auto [cost, app] = std::move(queue_.extract(queue_.begin()).value());
    ports_in_step_ += cost;
    update(app);
  }
  if (ports_in_step_ != 0 && step_ == ports::TimerId()) {
    step_ = lane_.after(between_steps, [this] {
      step_ = {};
      ports_in_step_ = 0;
      work(ports_in_a_step);
    });
  }
}

VirtualIps::Layout VirtualIps::layout_of(const names::core::Row& row) {
  Layout layout;
  const std::string address = address_of(row);
  const auto published = published_indexes(row.app);
  std::set<std::string> hosts = {localhost, options_.machine};
  if (!published.empty() && row.app.labels.contains("compose.project")) {
    hosts.insert(options_.all_addresses.begin(), options_.all_addresses.end());
  }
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
      for (const std::string& host : hosts) {
        if (carries(port, protocol) && !host.empty() && published.contains(std::to_string(i))) {
          layout.listeners[{{host, number}, protocol}] = {target.destination, {host, number}};
          layout.published.insert({{host, number}, protocol});
        }
      }
    }
    if (options_.at_localhost && carries(port, Protocol::tcp) && !options_.is_of_tasks(number)) {
      layout.listeners[{{localhost, number}}] = {target.destination, {localhost, number}};
    }
  }
  // The translations stay: they are in place when the first instance becomes ready.
  if (!takes_calls(row)) {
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
    if (wanted.size() > few_listeners && sockets_.size() >= options_.sockets_max &&
        !sockets_.contains(endpoint)) {
      failures_[app][target.dialed] =
          "the data plane is short of file descriptors; raise the agent's limit";
      incomplete_.insert(app);
    } else if (!open(endpoint, target)) {
      incomplete_.insert(app);
    }
  }
  tell_published(app, layout);
  publishing_.erase(app);
  if (!layout.published.empty()) {
    publishing_.insert(app);
  }
  if (row == nullptr) {
    wanted_.erase(app);
    port_counts_.erase(app);
  } else {
    port_counts_[app] = row->app.ports.size();
  }
  if (!incomplete_.empty() && retry_ == ports::TimerId()) {
    retry_ = lane_.after(backoff_.next(lane_.entropy().next()), [this] { retry(); });
  }
}

void VirtualIps::tell_published(const std::string& app, const Layout& layout) const {
  std::map<Endpoint, Target> bound;
  for (const Endpoint& endpoint : layout.published) {
    const auto socket = sockets_.find(endpoint);
    if (socket != sockets_.end() && socket->second.target.destination.app == app &&
        !ports::is_loopback(endpoint.at)) {
      bound[endpoint] = socket->second.target;
    }
  }
  if (options_.on_published) {
    options_.on_published(app, bound, handler_);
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
  if (!bound) {
    sockets_.erase(it);
    note_failure(endpoint, target, bound.error());
  }
  return bound.has_value();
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

void VirtualIps::set_addresses(std::set<std::string> all) {
  std::erase_if(all, [](const std::string& host) { return host.contains(':'); });
  if (all != options_.all_addresses) {
    options_.all_addresses = std::move(all);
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
  if (!bind({{unused, endpoint.at.port}, endpoint.protocol}, &trial)) {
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
    enqueue(app);
  }
  work(ports_in_a_step);
  if (incomplete_.empty() && queue_.empty()) {
    backoff_.reset();
  }
}

}  // namespace synod::dataplane
