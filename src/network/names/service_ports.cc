#include "network/names/service_ports.h"

#include <algorithm>
#include <set>
#include <vector>

#include "network/names/calls/carried.h"
#include "network/names/core/turns.h"
#include "network/names/dns/answers.h"
#include "platform/ports/entropy.h"

namespace synod::names {
namespace {

constexpr std::size_t untaken_bytes_max = 256 << 10;
constexpr Duration dial_timeout = Duration::seconds(3);
constexpr Duration door_retry_interval = Duration::millis(100);
// Ports that others have are tried again so many times less often.
constexpr std::uint64_t full_round_each = 20;
constexpr Duration look_interval = Duration::millis(50);
// A program that asks once and ends would be gone before anybody has found it.
constexpr Duration caller_awaited_for = Duration::millis(5);
constexpr std::size_t connections_max = 10'000;

}  // namespace

std::string ServicePorts::address_of(const core::Row& row) const {
  const auto is_tcp = [](const core::Port& port) {
    return port.number != 0 && port.protocol.find("tcp") != std::string::npos;
  };
  const auto& ports = row.app.ports;
  const bool is_served = std::any_of(ports.begin(), ports.end(), is_tcp) &&
                         std::none_of(ports.begin(), ports.end(), [this](const core::Port& port) {
                           return options_.is_of_tasks(port.number);
                         });
  const std::uint32_t place = row.app.place;
  return !is_served ? ""
                    : "127." + std::to_string(96 + (place >> 16)) + "." +
                          std::to_string(place >> 8 & 255) + "." + std::to_string(place & 255);
}

// A caller and an instance, once one has taken it.
class ServicePorts::Connection {
 public:
  Connection(ServicePorts& ports, std::uint64_t number, const ports::Address& at, const Door& door,
             std::unique_ptr<ports::Stream> caller)
      : ports_(ports),
        number_(number),
        app_(door.app),
        port_(door.port),
        until_(ports.lane_.now()),
        near_(*this),
        far_(*this) {
    near_.stream = std::move(caller);
    if (const core::Row* row = ports_.directory_.table().find(app_)) {
      until_ = until_ + core::wait_of(row->app);
    }
    count(at);
    dial();
  }
  ~Connection() {
    ports_.lane_.cancel(timer_);
    if (carried_ != nullptr) {
      carried_->end();
    }
  }

 private:
  // One of both ways: what comes in here goes out at the other.
  struct Side final : ports::StreamHandler {
    explicit Side(Connection& connection) : owner(connection) {}
    bool is_caller() const { return this == &owner.near_; }
    Side& other() { return is_caller() ? owner.far_ : owner.near_; }

    void on_bytes(ByteView bytes) override {
      if (other().is_closed) {
        return;
      }
      other().stream->write(Bytes(bytes));
      if (const auto& carried = owner.carried_) {
        is_caller() ? carried->from_caller(bytes) : carried->from_instance(bytes);
      }
      if (other().stream->buffered() > untaken_bytes_max) {
        stream->pause_reading();
      }
    }
    void on_drained() override {
      if (!other().is_closed) {
        other().stream->resume_reading();
      }
    }
    void on_eof() override {
      if (const auto& carried = owner.carried_) {
        is_caller() ? carried->caller_is_silent() : carried->end();
      }
      if (!other().is_closed) {
        other().stream->shutdown_write();
      }
    }
    void on_closed(const Error&) override {
      is_closed = true;
      if (other().is_closed) {
        owner.end();
      } else {
        other().stream->close();
      }
    }

    Connection& owner;
    std::unique_ptr<ports::Stream> stream;
    bool is_closed = false;
  };

  void count(const ports::Address& at) {
    const ServiceOptions& options = ports_.options_;
    if (options.counts == nullptr) {
      return;
    }
    carried_ = std::make_shared<calls::Carried>(ports_.lane_, *options.counts, app_);
    if (options.finder == nullptr) {
      return carried_->called_by("");
    }
    options.finder->find(app_, near_.stream->peer().address, at,
                         [carried = carried_, go_on = scope_.wrap([this] { join(); })](
                             const std::string& from) mutable {
                           carried->called_by(from);
                           go_on();
                         });
  }

  // Only once an instance has taken it, so that nothing of what the caller says has to be kept.
  void join() {
    if (far_.stream != nullptr && !std::exchange(is_joined_, true)) {
      far_.stream->attach(ports_.lane_, far_);
      near_.stream->attach(ports_.lane_, near_);
    }
  }

  void dial() {
    const core::Instance* chosen = ports_.balancer_.next(ports_.directory_.table().find(app_),
                                                         port_, tried_, ports_.lane_.now());
    if (chosen == nullptr) {
      return wait();
    }
    tried_.insert(chosen->id);
    if (carried_ != nullptr) {
      carried_->set_trial(chosen->trial);
    }
    const ports::Address to{chosen->address, static_cast<std::uint16_t>(chosen->ports[port_])};
    ports::DialOptions options;
    options.timeout = dial_timeout;
    dial_ = ports_.network_.dial(ports_.lane_, to, options, [this, id = chosen->id](auto dialled) {
      if (!dialled.ok()) {
        ports_.balancer_.eject(id, ports_.lane_.now());
        return again(Duration());
      }
      far_.stream = std::move(*dialled);
      if (carried_ == nullptr || carried_->is_caller_known()) {
        return join();
      }
      timer_ = ports_.lane_.after(caller_awaited_for, scope_.wrap([this] { join(); }));
    });
  }

  void again(Duration pause) {
    timer_ = ports_.lane_.after(pause, scope_.wrap([this] { dial(); }));
  }

  void wait() {
    if (ports_.lane_.now() >= until_) {
      if (carried_ != nullptr) {
        carried_->refuse();
      }
      return end();
    }
    tried_.clear();
    again(look_interval);
  }

  // On a later turn: whoever calls may be one of our streams.
  void end() {
    ports_.lane_.after(Duration(), ports_.scope_.wrap([&ports = ports_, number = number_] {
      ports.connections_.erase(number);
    }));
  }

  ServicePorts& ports_;
  const std::uint64_t number_;
  const std::string app_;
  const std::size_t port_;
  Instant until_;
  std::set<std::string> tried_;
  Side near_;
  Side far_;
  bool is_joined_ = false;
  std::shared_ptr<calls::Carried> carried_;
  std::unique_ptr<ports::Dial> dial_;
  ports::TimerId timer_;
  ports::Scope scope_;
};

ServicePorts::ServicePorts(ports::Lane& lane, ports::Network& network, Directory& directory,
                           ServiceOptions options)
    : lane_(lane), network_(network), directory_(directory), options_(std::move(options)) {
  directory_.add(*this);
  on_replaced();
}

ServicePorts::~ServicePorts() {
  directory_.remove(*this);
  lane_.cancel(retry_);
}

void ServicePorts::on_replaced() {
  std::vector<std::string> gone;
  for (const auto& [app, doors] : wanted_) {
    gone.push_back(app);
  }
  for (const std::string& app : gone) {
    look(app);
  }
  for (const auto& [app, row] : directory_.table().rows()) {
    look(app);
  }
}

void ServicePorts::on_change(const core::Change& change) {
  for (const core::AppChange& one : change.apps) {
    look(one.name);
  }
}

// Opens what is to be open of the app, and closes the rest.
void ServicePorts::look(const std::string& app) {
  std::map<ports::Address, std::size_t> wanted;
  const core::Row* row = directory_.table().find(app);
  if (row == nullptr) {
    balancer_.forget(app);
    if (options_.finder != nullptr) {
      options_.finder->forget(app);
    }
  }
  const std::string own = row == nullptr ? "" : address_of(*row);
  if (!own.empty() && (!core::serving(*row).empty() || core::wait_of(row->app) > Duration())) {
    for (std::size_t i = 0; i < row->app.ports.size(); ++i) {
      const core::Port& port = row->app.ports[i];
      if (port.number != 0 && port.protocol.find("tcp") != std::string::npos) {
        const auto number = static_cast<std::uint16_t>(port.number);
        wanted[{own, number}] = i;
        if (options_.at_loopback) {
          wanted[{"127.0.0.1", number}] = i;
        }
        if (!options_.containers.empty()) {
          wanted[{for_containers(*row), number}] = i;
        }
      }
    }
  }
  const auto known = wanted_.find(app);
  if (known != wanted_.end()) {
    for (const auto& [at, port] : known->second) {
      const auto door = doors_.find(at);
      if (!wanted.contains(at) && door != doors_.end() && door->second.app == app) {
        doors_.erase(door);
      }
      if (!wanted.contains(at)) {
        failures_.erase({app, at});
      }
    }
  }
  if (wanted.empty()) {
    wanted_.erase(app);
    return;
  }
  for (const auto& [at, port] : wanted) {
    open(at, app, port);
  }
  wanted_[app] = std::move(wanted);
}

bool ServicePorts::open(const ports::Address& at, const std::string& app, std::size_t port) {
  if (const std::string* role = reserved_by(at)) {
    doors_.erase(at);
    if (!is_for_containers(at.host)) {
      failures_[{app, at}] =
          "the port is in use by Synod's " + *role + "; give the app another port";
    }
    return true;  // nothing to try again
  }
  if (const auto door = doors_.find(at); door != doors_.end()) {
    if (door->second.app == app) {
      door->second.port = port;
    }
    failures_.erase({app, at});
    return true;  // the first has it
  }
  auto listener = network_.listen(lane_, at, {}, [this, at](std::unique_ptr<ports::Stream> caller) {
    const auto door = doors_.find(at);
    const bool is_known =
        !is_for_containers(at.host) || is_for_containers(caller->peer().address.host);
    if (door != doors_.end() && is_known && connections_.size() < connections_max) {
      const std::uint64_t number = ++connected_;
      connections_[number] =
          std::make_unique<Connection>(*this, number, at, door->second, std::move(caller));
    }
  });
  if (listener.ok()) {
    doors_[at] = {app, port, std::move(*listener)};
    failures_.erase({app, at});
    return true;
  }
  note_failure(at, app, listener.error());
  if (retry_ == ports::TimerId()) {
    // An instance itself may listen there, or another agent of this machine.
    retry_ = lane_.after(door_retry_interval, scope_.wrap([this] { retry(); }));
  }
  return false;
}

const std::string* ServicePorts::reserved_by(const ports::Address& at) const {
  for (const std::string& host : {at.host, std::string("0.0.0.0"), std::string("::")}) {
    if (const auto it = options_.reserved.find({host, at.port}); it != options_.reserved.end()) {
      return &it->second;
    }
  }
  return nullptr;
}

void ServicePorts::reserve(const ServerAddresses& reserved) {
  if (reserved == options_.reserved) {
    return;
  }
  std::set<std::uint16_t> changed;
  const ServerAddresses before = std::exchange(options_.reserved, reserved);
  for (const ServerAddresses* all : {&before, &reserved}) {
    for (const auto& [at, role] : *all) {
      changed.insert(at.port);
    }
  }
  for (const auto& [app, doors] : wanted_) {
    for (const auto& [at, port] : doors) {
      if (changed.contains(at.port)) {
        open(at, app, port);
      }
    }
  }
}

// Only the app's own address is promised. Whoever listens at exactly that one is taken for another
// agent of this machine, which leads to the app as well.
void ServicePorts::note_failure(const ports::Address& at, const std::string& app,
                                const Error& error) {
  failures_.erase({app, at});
  if (at.host == "127.0.0.1" || is_for_containers(at.host)) {
    return;
  }
  if (error.code != ErrorCode::already_exists) {
    failures_[{app, at}] = error.message;
    return;
  }
  const std::uint64_t random = lane_.entropy().next();
  const std::string unused =
      "127.95." + std::to_string(random & 255) + "." + std::to_string(random >> 8 & 255);
  if (!network_.listen(lane_, {unused, at.port}, {}, [](std::unique_ptr<ports::Stream>) {}).ok()) {
    failures_[{app, at}] = "the port is in use by another program, which listens on all addresses";
  }
}

std::vector<PortFailure> ServicePorts::failures(std::size_t count_max) const {
  std::vector<PortFailure> all;
  for (auto it = failures_.begin(); it != failures_.end() && all.size() < count_max; ++it) {
    all.push_back({it->first.first, it->first.second, it->second});
  }
  return all;
}

// The addresses of containers come with the first of these: one is tried for all, and often.
void ServicePorts::retry() {
  retry_ = {};
  bool are_containers = true;
  const bool is_full_round = rounds_++ % full_round_each == 0;
  for (const auto& [app, doors] : wanted_) {
    for (const auto& [at, port] : doors) {
      if (is_for_containers(at.host)) {
        are_containers = are_containers && open(at, app, port);
      } else if (is_full_round) {
        open(at, app, port);
      }
    }
  }
  if ((!are_containers || !is_full_round) && retry_ == ports::TimerId()) {
    retry_ = lane_.after(door_retry_interval, scope_.wrap([this] { retry(); }));
  }
}

bool ServicePorts::is_for_containers(const std::string& host) const {
  return !options_.containers.empty() && host.starts_with(options_.containers + ".");
}

// There are fewer of these. Where two apps of one port have the same, the first is served.
std::string ServicePorts::for_containers(const core::Row& row) const {
  return options_.containers + ".0." + std::to_string(2 + row.app.place % 253);
}

std::string ServicePorts::address_for_containers(const core::Row& row) const {
  if (address_of(row).empty() || options_.containers.empty()) {
    return "";
  }
  const std::string host = for_containers(row);
  const auto& ports = row.app.ports;
  const bool is_open = std::all_of(ports.begin(), ports.end(), [&](const core::Port& port) {
    const auto door = doors_.find({host, static_cast<std::uint16_t>(port.number)});
    return port.number == 0 || port.protocol.find("tcp") == std::string::npos ||
           (door != doors_.end() && door->second.app == row.app.name);
  });
  return is_open ? host : "";
}

}  // namespace synod::names
