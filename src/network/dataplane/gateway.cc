#include "network/dataplane/gateway.h"

#include <algorithm>

#include "network/dataplane/caller_check.h"

namespace synod::dataplane {
namespace {

constexpr std::size_t held_connections_max = 1000;
constexpr Duration rejections_logged_every = Duration::seconds(5);
constexpr char not_admitted[] = "its label discovery.callers does not list the caller";

}  // namespace

Gateway::Gateway(ports::Lane& lane, ports::DatagramNetwork& datagrams, names::Directory& directory,
                 std::vector<Worker*> workers, names::calls::Sink& counts,
                 names::calls::CallerFinder* finder, GatewayOptions options)
    : lane_(lane),
      directory_(directory),
      counts_(counts),
      finder_(finder),
      options_(std::move(options)),
      pool_(lane, directory, std::move(workers), counts),
      udp_(lane, datagrams, directory.table(), options_.zone, options_.udp_flows_max) {
  directory_.add(*this);
}

Gateway::~Gateway() {
  directory_.remove(*this);
  lane_.cancel(timer_);
}

VirtualIps::Handler Gateway::handler() {
  return {[this](const Target& target, std::unique_ptr<ports::Stream> caller) {
            on_connection(target, std::move(caller));
          },
          [this](const Target& target, const std::shared_ptr<ports::Datagrams>& socket,
                 const ports::Address& from, ByteView message) {
            if (admits(target, from)) {
              udp_.send(target, socket, from, message);
            } else {
              reject(target, from, not_admitted);
            }
          }};
}

bool Gateway::is_container(const std::string& address) const {
  return !machine_.contains(address) &&
         std::ranges::any_of(options_.container_networks,
                             [&address](const auto& network) { return network.contains(address); });
}

bool Gateway::hosts_container(const names::core::Instance& instance) const {
  return machine_.contains(instance.address) &&
         is_container(instance.container_address.value_or(""));
}

// Whoever is not on this machine's network is checked, whatever source address they chose.
bool Gateway::admits(const Target& target, const ports::Address& from) const {
  if (ports::is_loopback(from) || machine_.contains(from.host)) {
    return true;
  }
  const names::core::Row* row = directory_.table().find(target.destination.app);
  return row != nullptr && admits_container(directory_, row->app, from.host, machine_);
}

void Gateway::on_connection(const Target& target, std::unique_ptr<ports::Stream> caller) {
  const ports::Address from = caller->peer().address;
  if (connections() >= options_.connections_max) {
    reject(target, from, "this machine's data plane is at its limit of connections");
  } else if (admits(target, from)) {
    serve(target, std::move(caller));
  } else if (held_.size() >= held_connections_max) {
    reject(target, from, not_admitted);
  } else {
    held_.push_back({target, std::move(caller), lane_.now() + options_.unknown_caller_waits});
    if (held_.size() == 1) {
      check_held();
    }
  }
}

void Gateway::serve(const Target& target, std::unique_ptr<ports::Stream> caller) {
  if (finder_ == nullptr) {
    return pool_.serve(std::move(caller), target.destination, "");
  }
  // First, because a program that calls once and exits could not be found afterwards.
  const ports::Address from = caller->peer().address;
  const auto shared = std::make_shared<std::unique_ptr<ports::Stream>>(std::move(caller));
  finder_->find(target.destination.app, from, target.dialed,
                scope_.wrap([this, shared, to = target.destination](const std::string& app) {
                  pool_.serve(std::move(*shared), to, app);
                }));
}

void Gateway::check_held() {
  for (auto held = held_.begin(); held != held_.end();) {
    const ports::Address from = held->caller->peer().address;
    if (admits(held->target, from)) {
      serve(held->target, std::move(held->caller));
    } else if (lane_.now() >= held->until) {
      reject(held->target, from, not_admitted);
    } else {
      ++held;
      continue;
    }
    held = held_.erase(held);
  }
  lane_.cancel(timer_);
  if (!held_.empty()) {
    timer_ = lane_.after(held_.front().until - lane_.now(), [this] { check_held(); });
  }
}

void Gateway::reject(const Target& target, const ports::Address& from, const char* reason) {
  const std::string& app = target.destination.app;
  counts_.add({.pair = {"", app, names::calls::Kind::connections}}, {.count = 1, .failed = 1});
  if (lane_.now() - logged_at_ >= rejections_logged_every) {
    logged_at_ = lane_.now();
    lane_.log().warning("dataplane", "rejected a call from {} to /{}: {}", from.host, app, reason);
  }
}

void Gateway::on_change(const names::core::Change& change) {
  for (const names::core::AppChange& one : change.apps) {
    if (one.is_gone) {
      udp_.forget(one.name);
    }
    if (one.is_gone && finder_ != nullptr) {
      finder_->forget(one.name);
    }
  }
  check_held();
}

}  // namespace synod::dataplane
