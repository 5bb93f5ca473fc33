#include "network/ingress/door.h"

#include <fmt/format.h>

namespace synod::ingress {
namespace {

constexpr Duration look_at_callers_each = Duration::seconds(1);
constexpr Duration drained_within = Duration::seconds(10);
constexpr std::size_t kept_connections_max = 1000;

}  // namespace

Door::Door(ports::Lane& lane, ports::Network& network, names::Directory& directory,
           DoorOptions options)
    : lane_(lane),
      network_(network),
      directory_(directory),
      options_(std::move(options)),
      routes_(options_.groups),
      balancer_(options_.zone),
      means_{lane,
             network,
             directory,
             balancer_,
             counts_,
             std::make_shared<http::WirePool>(
                 lane, network, http::ClientOptions{.idle_connections_max = kept_connections_max}),
             options_.reports} {
  directory_.add(*this);
  timer_ = lane_.after(look_at_callers_each, scope_.wrap([this] { look(); }));
}

Door::~Door() {
  directory_.remove(*this);
  lane_.cancel(timer_);
  callers_.clear();
  means_.wires->close();
}

Status Door::start() {
  SYNOD_TRY(open());
  if (directory_.is_known()) {
    on_replaced();
  } else {
    listeners_.clear();
  }
  return {};
}

Status Door::open() {
  for (const DoorPlace& place : options_.places) {
    ports::ListenOptions listen;
    listen.backlog = 1024;
    listen.tls = place.tls;
    listen.tls.protocols = {"http/1.1"};
    SYNOD_TRY_ASSIGN(auto listener, network_.listen(lane_, place.at, listen, [this](auto stream) {
      accept(std::move(stream));
    }));
    listeners_.push_back(std::move(listener));
  }
  return {};
}

ports::Address Door::address(std::size_t place) const {
  return place < listeners_.size() ? listeners_[place]->address() : ports::Address{"", 0};
}

void Door::on_replaced() {
  routes_.clear();
  for (const auto& [name, row] : directory_.table().rows()) {
    routes_.put(row.app);
  }
  if (listeners_.empty() && !drained_) {
    const Status opened = open();
    if (!opened.ok()) {
      listeners_.clear();  // tried again with the next look
      lane_.log().warning("ingress", "{}", to_string(opened.error()));
      return;
    }
    for (const auto& listener : listeners_) {
      lane_.log().info("ingress", "listening on {}", ports::to_string(listener->address()));
    }
  }
}

void Door::on_change(const names::core::Change& change) {
  for (const names::core::AppChange& one : change.apps) {
    const names::core::Row* row = directory_.table().find(one.name);
    if (row == nullptr) {
      routes_.remove(one.name);
    } else if (one.app) {
      routes_.put(row->app);
    }
  }
}

void Door::accept(std::unique_ptr<ports::Stream> stream) {
  if (callers_.size() >= options_.limits.connections_max) {
    ++turned_away_;
    return;
  }
  const std::uint64_t number = ++called_;
  callers_[number] =
      std::make_unique<Caller>(means_, routes_, options_.limits, std::move(stream), [this, number] {
        // On a later turn: it is one of the caller's own callbacks.
        lane_.after(Duration(), scope_.wrap([this, number] { callers_.erase(number); }));
      });
}

void Door::look() {
  const Instant now = lane_.now();
  for (const auto& [number, caller] : callers_) {
    caller->look(now);
  }
  if (drained_ && (callers_.empty() || now >= drains_until_)) {
    const auto done = std::exchange(drained_, nullptr);
    return done();
  }
  if (listeners_.empty() && !drained_ && directory_.is_known()) {
    on_replaced();
  }
  const Duration pause = drained_ ? look_at_callers_each / 20 : look_at_callers_each;
  timer_ = lane_.after(pause, scope_.wrap([this] { look(); }));
}

void Door::drain(std::function<void()> done) {
  drained_ = std::move(done);
  drains_until_ = lane_.now() + drained_within;
  listeners_.clear();
  for (const auto& [number, caller] : callers_) {
    caller->drain();
  }
  lane_.cancel(timer_);
  timer_ = lane_.after(Duration(), scope_.wrap([this] { look(); }));
}

std::string Door::metrics() const {
  http::MetricsWriter out;
  counts_.write(out);
  out.gauge("synod_ingress_connections", "Open client connections.").add(callers_.size());
  out.counter("synod_ingress_turned_away_total", "Connections rejected at the connection limit.")
      .add(turned_away_);
  return out.take();
}

}  // namespace synod::ingress
