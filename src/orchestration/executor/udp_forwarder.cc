#include "orchestration/executor/udp_forwarder.h"

namespace synod::executor {
namespace {

// As Linux' connection tracking keeps a flow that has had replies.
constexpr Duration flow_idle_max = Duration::seconds(120);

}  // namespace

UdpForwarder::UdpForwarder(ports::Lane& lane, ports::DatagramNetwork& network,
                           std::size_t flows_max)
    : lane_(lane), network_(network), flows_max_(flows_max) {}

UdpForwarder::~UdpForwarder() { lane_.cancel(timer_); }

Status UdpForwarder::forward(const ports::Address& at, const ports::Address& to) {
  const auto received = [this, index = listeners_.size(), to](const ports::Address& from,
                                                              ByteView message) {
    relay({index, from}, to, message);
  };
  SYNOD_TRY_ASSIGN(auto listener, network_.open(lane_, at, received));
  listeners_.push_back(std::move(listener));
  return {};
}

void UdpForwarder::relay(const Key& key, const ports::Address& to, ByteView message) {
  const auto known = by_key_.find(key);
  const auto flow = known == by_key_.end() ? open(key, to) : known->second;
  if (flow != flows_.end()) {
    touch(flow);
    flow->socket->send(to, message);
  }
}

UdpForwarder::Flows::iterator UdpForwarder::open(const Key& key, const ports::Address& to) {
  if (flows_.size() >= flows_max_) {
    close_oldest();
  }
  const auto replied = [this, key, to](const ports::Address& from, ByteView reply) {
    if (from == to) {
      touch(by_key_.at(key));
      listeners_[key.first]->send(key.second, reply);
    }
  };
  auto socket = network_.open(lane_, {"0.0.0.0", 0}, replied);
  if (!socket) {
    return flows_.end();
  }
  if (timer_ == ports::TimerId()) {
    timer_ = lane_.after(flow_idle_max, [this] { expire(); });
  }
  return by_key_[key] = flows_.insert(flows_.end(), Flow{key, std::move(*socket), lane_.now()});
}

void UdpForwarder::touch(Flows::iterator flow) {
  flow->used = lane_.now();
  flows_.splice(flows_.end(), flows_, flow);
}

void UdpForwarder::close_oldest() {
  by_key_.erase(flows_.front().key);
  flows_.pop_front();
}

void UdpForwarder::expire() {
  while (!flows_.empty() && lane_.now() - flows_.front().used >= flow_idle_max) {
    close_oldest();
  }
  timer_ = flows_.empty() ? ports::TimerId() : lane_.after(flow_idle_max / 4, [this] { expire(); });
}

}  // namespace synod::executor
