#include "server/dataplane/shared_ports.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/machine/posix/dnat.h"
#include "platform/ports/entropy.h"

namespace synod::cli {
namespace {

using dataplane::Endpoint;
using dataplane::Protocol;

constexpr int published_backlog = 4096;
// An agent repairs the machine's rules only while it has containers.
constexpr Duration host_repair_interval = Duration::seconds(10);

bool are_same(const SharedPorts::Listeners& a, const SharedPorts::Listeners& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
    return x.first == y.first && x.second.destination.port == y.second.destination.port;
  });
}

}  // namespace

SharedPorts::SharedPorts(ports::Lane& lane, ports::Network& network,
                         ports::DatagramNetwork& datagrams, ports::Processes& processes,
                         containerizer::NetworkAddresses addresses)
    : lane_(lane),
      network_(network),
      datagrams_(datagrams),
      processes_(processes),
      addresses_(std::move(addresses)),
      id_(fmt::format("pub{:07x}", lane.entropy().next() >> 36)) {}

void SharedPorts::enable(bool is_on) {
  if (std::exchange(is_on_, is_on) == is_on) {
    return;
  }
  carried_.clear();
  for (const auto& [app, listeners] : wanted_) {
    changed_.insert(app);
  }
  step_after(Duration());
}

void SharedPorts::set(const std::string& app, const Listeners& listeners,
                      const dataplane::VirtualIps::Handler& handler) {
  if (listeners.empty()) {
    carried_.erase(app);  // at once: another program may take the port
    wanted_.erase(app);
  } else if (!are_same(wanted_[app], listeners)) {
    handler_ = handler;
    wanted_[app] = listeners;
    changed_.insert(app);
    step_after(Duration());
  }
}

void SharedPorts::run(const std::string& script, std::function<void(const Status&)> then) {
  step_.reset();
  command_ = std::make_unique<dataplane::Command>(
      lane_, processes_, std::vector<std::string>{"/bin/sh", "-c", script}, "",
      [this, then = std::move(then)](const Status& status) {
        const auto ended = std::move(command_);
        then(status);
      });
}

void SharedPorts::step_after(Duration delay) {
  if (command_ == nullptr) {
    step_.reset();
    lane_.after(delay, step_.wrap([this] { step(); }));
  }
}

// One app at a time, so that DNS and callers are served in between.
void SharedPorts::step() {
  const bool is_needed = is_on_ && !wanted_.empty();
  if (!space_) {
    return is_needed ? connect() : void();
  }
  if (!is_needed && !space_->has_tcp_sockets()) {
    return disconnect([this] { step_after(Duration()); });
  }
  if (is_needed && !changed_.empty()) {
    const std::string app = std::move(changed_.extract(changed_.begin()).value());
    if (const Status carried = carry(app); !carried) {
      warn(carried.error());
    }
    return step_after(Duration::millis(1));
  }
  if (lane_.now() - repaired_at_ >= host_repair_interval) {
    repaired_at_ = lane_.now();
    for (const auto& [app, listeners] : wanted_) {
      if (!carried_.contains(app)) {
        changed_.insert(app);
      }
    }
    return run(containerizer::repair_script(), [this](const Status&) { step_after(Duration()); });
  }
  step_after(Duration::seconds(1));
}

void SharedPorts::connect() {
  auto made = machine::NetworkNamespace::make();
  if (!made) {
    warn(made.error());
    return step_after(host_repair_interval);
  }
  space_ = std::move(*made);
  run("set -- " + space_->path() + "\n" + containerizer::link_script(id_, addresses_),
      [this](const Status& linked) {
        const Status found = !linked ? linked : space_->visit([this] {
          for (const ports::Address& own : network_.local_addresses()) {
            if (!ports::is_loopback(own) && !own.host.contains(':')) {
              address_ = own.host;
            }
          }
          return Status();
        });
        if (!found) {
          warn(found.error());
          return disconnect([this] { step_after(host_repair_interval); });
        }
        repaired_at_ = lane_.now();
        step_after(Duration());
      });
}

void SharedPorts::disconnect(std::function<void()> done) {
  carried_.clear();
  run(containerizer::unlink_script(id_), [this, done = std::move(done)](const Status&) {
    space_.reset();
    done();
  });
}

Status SharedPorts::carry(const std::string& app) {
  const auto listeners = wanted_.find(app);
  if (listeners == wanted_.end()) {
    return {};
  }
  // Its rules serve until the new ones are in place.
  Carried before = std::move(carried_[app]);
  carried_.erase(app);
  Carried next;
  std::vector<ports::MappedPort> mapped;
  for (const auto& [endpoint, target] : listeners->second) {
    mapped.push_back({endpoint.at, endpoint.at.port, endpoint.protocol == Protocol::udp, true});
    next.sockets[{endpoint.protocol, endpoint.at.port, target.destination.port}];
  }
  std::erase_if(before.sockets,
                [&next](const auto& one) { return !next.sockets.contains(one.first); });
  for (const auto& [endpoint, target] : listeners->second) {
    const std::tuple key{endpoint.protocol, endpoint.at.port, target.destination.port};
    Socket& socket = next.sockets[key];
    if (auto kept = before.sockets.extract(key)) {
      socket = std::move(kept.mapped());
    } else if (socket.tcp == nullptr && socket.udp == nullptr) {
      SYNOD_TRY(
          space_->visit([&, &at = endpoint, &to = target] { return listen(at, to, &socket); }));
    }
  }
  SYNOD_TRY_ASSIGN(next.redirects, machine::redirect_to_proxy(std::move(mapped), address_));
  carried_[app] = std::move(next);
  return {};
}

Status SharedPorts::listen(const Endpoint& endpoint, const dataplane::Target& target,
                           Socket* socket) {
  const ports::Address at{address_, endpoint.at.port};
  if (endpoint.protocol == Protocol::tcp) {
    SYNOD_TRY_ASSIGN(socket->tcp,
                     network_.listen(lane_, at, {.backlog = published_backlog},
                                     [this, target](std::unique_ptr<ports::Stream> caller) {
                                       handler_.on_connection(target, std::move(caller));
                                     }));
    return {};
  }
  const auto own = std::make_shared<std::weak_ptr<ports::Datagrams>>();
  SYNOD_TRY_ASSIGN(
      socket->udp,
      datagrams_.open(lane_, at, [this, target, own](const ports::Address& from, ByteView message) {
        handler_.on_datagram(target, own->lock(), from, message);
      }));
  *own = socket->udp;
  return {};
}

void SharedPorts::warn(const Error& error) {
  if (std::exchange(warned_, error.message) != error.message) {
    lane_.log().warning("dataplane", "the firewall must allow the published ports of replicas: {}",
                        error.message);
  }
}

void SharedPorts::uninstall(std::function<void()> done) {
  is_on_ = false;
  if (space_) {
    return disconnect(std::move(done));
  }
  step_.reset();
  lane_.after(Duration(), std::move(done));
}

}  // namespace synod::cli
