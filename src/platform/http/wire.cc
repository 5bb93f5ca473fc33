#include "platform/http/wire.h"

#include <algorithm>

#include "platform/ports/sockets/tcp_controls.h"

namespace synod::http {
namespace {

constexpr Duration kept_idle_max = Duration::seconds(60);  // our servers allow 75
constexpr std::ptrdiff_t kept_per_endpoint_max = 2;
constexpr Duration idle_probe_interval = Duration::seconds(3);
// During a call, its own timeout decides how long a partition may last.
constexpr Duration busy_probe_interval = Duration::seconds(7200);

}  // namespace

WirePool::~WirePool() { close(); }

std::unique_ptr<Wire> WirePool::borrow(const ports::HostPort& endpoint) {
  for (auto at = idle_.end(); at != idle_.begin();) {
    if ((--at)->endpoint != endpoint) {
      continue;
    }
    auto wire = std::move(at->wire);
    const bool is_alive =
        !at->is_overdue || ports::was_heard_within(wire->stream(), options_.idle_timeout);
    wire->on_idle_end(nullptr);
    drop(at++);
    if (is_alive && !ports::has_outdated_certificates(wire->stream())) {
      if (keeps_longer(*wire)) {
        ports::keep_alive(wire->stream(), busy_probe_interval, busy_probe_interval);
      }
      return wire;
    }
    // Not destroyed here: this may be inside of its own callback.
    lane_.after(Duration(), [kept = std::move(wire)]() mutable { kept.reset(); });
  }
  return nullptr;
}

void WirePool::give_back(const ports::HostPort& endpoint, std::unique_ptr<Wire> wire) {
  if (closed_ || options_.idle_connections_max == 0) {
    // Not destroyed here: this may be inside of its own callback.
    lane_.after(Duration(), [kept = std::move(wire)]() mutable { kept.reset(); });
    return;
  }
  if (idle_.size() >= options_.idle_connections_max) {
    drop(idle_.begin());
  }
  idle_.push_back(Idle{endpoint, std::move(wire), {}});
  const auto at = std::prev(idle_.end());
  at->wire->use(nullptr);
  at->wire->on_idle_end([this, at] { drop(at); });
  at->timer = lane_.after(options_.idle_timeout, scope_.wrap([this, at] { on_idle_timeout(at); }));
  if (keeps_longer(*at->wire)) {
    ports::keep_alive(at->wire->stream(), idle_probe_interval, idle_probe_interval);
  }
  wake_later(endpoint);
}

// Servers that a public CA has certified are not ours, and may close idle connections much sooner.
bool WirePool::keeps_longer(Wire& wire) const {
  return wire.stream().by_tls() && !options_.tls.authority_path.empty();
}

void WirePool::on_idle_timeout(std::list<Idle>::iterator at) {
  if (!keeps_longer(*at->wire) ||
      std::ranges::count(idle_, at->endpoint, &Idle::endpoint) > kept_per_endpoint_max) {
    return drop(at);
  }
  at->is_overdue = true;
  at->timer =
      lane_.after(kept_idle_max - options_.idle_timeout, scope_.wrap([this, at] { drop(at); }));
}

bool WirePool::is_dialling(const ports::HostPort& endpoint) const {
  const auto burst = bursts_.find(endpoint);
  return burst != bursts_.end() && !burst->second.dialling.empty();
}

void WirePool::begin_dial(const ports::HostPort& endpoint, WireUser* user) {
  if (options_.tls.enabled()) {
    bursts_[endpoint].dialling.insert(user);
  }
}

void WirePool::wait(const ports::HostPort& endpoint, WireUser* user) {
  bursts_[endpoint].waiting.push_back(user);
}

void WirePool::leave(const ports::HostPort& endpoint, WireUser* user) {
  const auto burst = bursts_.find(endpoint);
  if (burst == bursts_.end()) {
    return;
  }
  auto& [dialling, waiting] = burst->second;
  const bool was_in = dialling.erase(user) + waiting.remove(user) != 0;
  if (dialling.empty() && waiting.empty()) {
    bursts_.erase(burst);
  } else if (was_in) {
    wake_later(endpoint);
  }
}

// The one that is woken leaves, which wakes the next.
void WirePool::wake_later(const ports::HostPort& endpoint) {
  if (!bursts_.contains(endpoint)) {
    return;
  }
  lane_.after(Duration(), scope_.wrap([this, endpoint] {
    const auto burst = bursts_.find(endpoint);
    if (burst != bursts_.end() && !burst->second.waiting.empty() &&
        (burst->second.dialling.empty() ||
         std::ranges::contains(idle_, endpoint, &Idle::endpoint))) {
      burst->second.waiting.front()->on_turn();
    }
  }));
}

void WirePool::close() {
  closed_ = true;
  while (!idle_.empty()) {
    drop(idle_.begin());
  }
}

void WirePool::drop(std::list<Idle>::iterator at) {
  lane_.cancel(at->timer);
  idle_.erase(at);
}

}  // namespace synod::http
