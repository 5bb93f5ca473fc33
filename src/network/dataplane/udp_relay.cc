#include "network/dataplane/udp_relay.h"

#include <algorithm>

#include "network/names/core/turns.h"

namespace synod::dataplane {
namespace {

constexpr Duration udp_flow_idle_max = Duration::seconds(60);

bool still_serves(const names::core::Row& row, const std::string& id) {
  const auto it = row.instances.find(id);
  if (it == row.instances.end() || it->second.state == names::core::State::healthy) {
    return it != row.instances.end();
  }
  const auto serving = names::core::serving(row);  // discovery.panic
  return std::ranges::contains(serving, &it->second);
}

}  // namespace

UdpRelay::UdpRelay(ports::Lane& lane, ports::DatagramNetwork& datagrams,
                   const names::core::Table& table, std::string zone, std::size_t flows_max)
    : lane_(lane),
      datagrams_(datagrams),
      table_(table),
      balancer_(std::move(zone)),
      flows_max_(flows_max) {}

void UdpRelay::send(const Target& target, const std::shared_ptr<ports::Datagrams>& listener,
                    const ports::Address& from, ByteView message) {
  const names::core::Row* row = table_.find(target.destination.app);
  const Key key{from, target.dialed};
  const auto known = by_key_.find(key);
  auto flow = known == by_key_.end() ? flows_.end() : known->second;
  if (flow != flows_.end() && (row == nullptr || !still_serves(*row, flow->instance))) {
    close(std::exchange(flow, flows_.end()));
  }
  if (flow == flows_.end()) {
    const std::size_t port = target.destination.port;
    const names::core::Instance* instance = balancer_.next(row, port, {}, lane_.now());
    flow = instance == nullptr ? flows_.end() : open(key, *instance, port);
  }
  if (flow != flows_.end()) {
    flow->listener = listener;
    touch(flow);
    flow->socket->send(flow->to, message);
  }
}

UdpRelay::Flows::iterator UdpRelay::open(const Key& key, const names::core::Instance& instance,
                                         std::size_t port) {
  if (!flows_.empty() && flows_.size() >= flows_max_) {
    close(flows_.begin());
  }
  const ports::Address to{instance.address, static_cast<std::uint16_t>(instance.ports[port])};
  const auto flow = flows_.insert(flows_.end(), Flow{key, instance.id, to});
  const bool is_ipv6 = to.host.contains(':');
  auto socket = datagrams_.open(lane_, {is_ipv6 ? "::" : "0.0.0.0", 0},
                                [this, flow](const ports::Address& from, ByteView reply) {
                                  const auto listener = flow->listener.lock();
                                  if (from == flow->to && listener != nullptr) {
                                    touch(flow);
                                    listener->send(flow->key.first, reply);
                                  }
                                });
  if (!socket) {
    flows_.erase(flow);
    return flows_.end();
  }
  flow->socket = std::move(*socket);
  by_key_[key] = flow;
  if (timer_ == ports::TimerId()) {
    timer_ = lane_.after(udp_flow_idle_max, [this] { expire(); });
  }
  return flow;
}

void UdpRelay::touch(Flows::iterator flow) {
  flow->used = lane_.now();
  flows_.splice(flows_.end(), flows_, flow);
}

void UdpRelay::close(Flows::iterator flow) {
  by_key_.erase(flow->key);
  flows_.erase(flow);
}

void UdpRelay::expire() {
  while (!flows_.empty() && lane_.now() - flows_.front().used >= udp_flow_idle_max) {
    close(flows_.begin());
  }
  timer_ =
      flows_.empty() ? ports::TimerId() : lane_.after(udp_flow_idle_max / 10, [this] { expire(); });
}

}  // namespace synod::dataplane
