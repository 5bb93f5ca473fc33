#include "network/proxy/dialer.h"

#include <utility>

#include "network/names/core/turns.h"

namespace synod::proxy {
namespace {

constexpr Duration dial_timeout = Duration::seconds(3);
constexpr Duration ready_poll_interval = Duration::millis(20);

}  // namespace

Dialer::Dialer(const Cluster& cluster, Destination to, Done done,
               const names::core::Instance* first, std::set<std::string> excluded)
    : cluster_(cluster),
      to_(std::move(to)),
      done_(std::move(done)),
      deadline_(cluster.lane.now()),
      tried_(std::move(excluded)) {
  const names::core::Row* row = cluster_.table.find(to_.app);
  if (first == nullptr) {
    first = cluster_.balancer.next(row, to_.port, tried_, deadline_);
  }
  if (row != nullptr) {
    deadline_ = deadline_ + names::core::wait_of(row->app);
  }
  if (first == nullptr) {
    dial_next_after(Duration());
  } else {
    dial(*first);
  }
}

Dialer::~Dialer() { cluster_.lane.cancel(timer_); }

void Dialer::dial_next_after(Duration delay) {
  cluster_.lane.cancel(timer_);
  timer_ = cluster_.lane.after(delay, [this] { dial_next(); });
}

void Dialer::dial_next() {
  const Instant now = cluster_.lane.now();
  if (const auto* next =
          cluster_.balancer.next(cluster_.table.find(to_.app), to_.port, tried_, now)) {
    dial(*next);
  } else if (pending_ != 0) {
    return;
  } else if (now >= deadline_) {
    done_(error_);
  } else {
    tried_.clear();
    attempts_.clear();
    dial_next_after(ready_poll_interval);
  }
}

void Dialer::dial(const names::core::Instance& instance) {
  tried_.insert(instance.id);
  ++pending_;
  const ports::Address address{instance.address,
                               static_cast<std::uint16_t>(instance.ports[to_.port])};
  auto started = cluster_.network.dial(
      cluster_.lane, address, {.timeout = dial_timeout},
      [this, index = attempts_.size()](auto stream) { on_dialed(index, std::move(stream)); });
  attempts_.push_back({instance, std::move(started)});
  dial_next_after(names::core::second_dial_after);
}

void Dialer::on_dialed(std::size_t index, Result<std::unique_ptr<ports::Stream>> stream) {
  using names::core::DialFailure;
  const Instant now = cluster_.lane.now();
  Attempt& attempt = attempts_[index];
  attempt.is_pending = false;
  --pending_;
  if (!stream) {
    error_ = stream.error();
    const bool is_silent =
        error_.code == ErrorCode::timed_out || error_.code == ErrorCode::unreachable;
    cluster_.balancer.eject(attempt.instance.id, now,
                            is_silent ? DialFailure::silent : DialFailure::refused);
    dial_next_after(Duration());
    return;
  }
  cluster_.lane.cancel(timer_);
  cluster_.balancer.restore(attempt.instance.id);
  for (std::size_t i = 0; i < attempts_.size(); ++i) {
    if (std::exchange(attempts_[i].is_pending, false)) {
      attempts_[i].dial.reset();
      if (i < index) {
        cluster_.balancer.eject(attempts_[i].instance.id, now, DialFailure::silent);
      }
    }
  }
  pending_ = 0;
  done_(Dialed{std::move(*stream), std::move(attempt.instance)});
}

}  // namespace synod::proxy
