#include "network/proxy/pool.h"

#include <algorithm>
#include <utility>

#include "network/proxy/context.h"
#include "network/proxy/http1_upstream.h"
#include "network/proxy/http2_upstream.h"

namespace synod::proxy {
namespace {

constexpr std::size_t idle_connections_max = 4000;
// Less than servers keep an idle connection: gunicorn 2 s, Node and Apache 5 s.
constexpr Duration recently_used_within = Duration::seconds(1);
constexpr Duration early_close_remembered_for = Duration::seconds(60);
constexpr Duration probe_after = Duration::millis(500);
constexpr Duration probe_timeout = Duration::millis(1500);  // allows for one lost SYN

Upstream* open_multiplexed(const Backend& backend) {
  for (Http2Upstream* connection : backend.multiplexed) {
    if (connection->has_room()) {
      return &connection->open();
    }
  }
  return nullptr;
}

bool takes_requests(const names::core::Table& table, const Backend& backend) {
  const names::core::Row* row = table.find(backend.app);
  if (row == nullptr) {
    return false;
  }
  const auto it = row->instances.find(backend.instance);
  return it != row->instances.end() && it->second.state != names::core::State::draining;
}

}  // namespace

Upstream* Pool::acquire(const std::string& instance, std::size_t port, const Wanted& wanted,
                        Instant now) {
  const auto by_port = backends_.find(instance);
  if (by_port == backends_.end() || !by_port->second.contains(port)) {
    return nullptr;
  }
  Backend& backend = by_port->second[port];
  if (wanted.needs_recent && !wanted.is_http2 && backend.closes_after == Duration()) {
    return nullptr;
  }
  const Duration recent = backend.closes_after ? *backend.closes_after / 2 : recently_used_within;
  const Instant since = wanted.needs_recent ? now - recent : Instant();
  Upstream* found =
      wanted.is_http2 ? open_multiplexed(backend) : take_idle(backend, wanted.owner, since);
  if (found == nullptr && !wanted.is_http2 && wanted.takes_shared && !wanted.owner.empty()) {
    found = take_idle(backend, "", since);
  }
  if (found != nullptr && !backend.unanswered_since) {
    backend.unanswered_since = now;
  }
  return found;
}

Upstream* Pool::take_idle(Backend& backend, const std::string& owner, Instant idle_since_min) {
  const auto it = backend.idle.find(owner);
  if (it == backend.idle.end() || it->second.empty() ||
      it->second.back()->idle_since() < idle_since_min) {
    return nullptr;
  }
  Http1Upstream* connection = it->second.back();
  it->second.pop_back();
  --idle_count_;
  return connection;
}

Upstream& Pool::add(const Destination& to, Dialed dialed, bool is_http2) {
  Backend& backend = backends_[dialed.instance.id][to.port];
  backend.app = to.app;
  backend.instance = dialed.instance.id;
  backend.address = {dialed.instance.address,
                     static_cast<std::uint16_t>(dialed.instance.ports[to.port])};
  if (!is_http2) {
    auto connection = std::make_unique<Http1Upstream>(context_, backend, std::move(dialed));
    Http1Upstream* added = connection.get();
    backend.connections[added] = std::move(connection);
    return *added;
  }
  // Requests that came together have all dialed.
  if (Upstream* shared = open_multiplexed(backend)) {
    return *shared;
  }
  auto connection = std::make_unique<Http2Upstream>(context_, backend, std::move(dialed));
  Http2Upstream* added = connection.get();
  backend.connections[added] = std::move(connection);
  backend.multiplexed.push_back(added);
  return added->open();
}

bool Pool::keep(Backend& backend, const std::string& owner, Http1Upstream& connection) {
  if (idle_count_ >= idle_connections_max) {
    return false;
  }
  ++idle_count_;
  backend.idle[owner].push_back(&connection);
  return true;
}

void Pool::unkeep(Backend& backend, const std::string& owner, Http1Upstream& connection) {
  idle_count_ -= std::erase(backend.idle[owner], &connection);
}

void Pool::note_closed_idle(Backend& backend, Instant idle_since) {
  const Instant now = context_.lane().now();
  if (const Duration idle = now - idle_since; idle < recently_used_within * 2) {
    backend.closes_after = std::min(idle, backend.closes_after.value_or(idle));
    backend.closed_early_at = now;
  }
}

void Pool::note_dropped_request(Backend& backend, Instant idle_since) {
  if (const Instant now = context_.lane().now(); now - idle_since < recently_used_within * 2) {
    backend.closed_early_at = now;
    backend.closes_after = Duration();
  }
}

void Pool::drop(Backend& backend, BackendConnection& connection) {
  context_.dispose(std::move(backend.connections.extract(&connection).mapped()));
}

void Pool::close_idle_of(const std::string& owner) {
  for (auto& [instance, by_port] : backends_) {
    for (auto& [port, backend] : by_port) {
      const auto it = backend.idle.find(owner);
      while (it != backend.idle.end() && !it->second.empty()) {
        it->second.back()->close();
      }
    }
  }
}

void Pool::tick(Instant now) {
  for (auto& [instance, by_port] : backends_) {
    for (auto& [port, backend] : by_port) {
      tick(backend, now);
    }
    std::erase_if(by_port, [](const auto& one) {
      return one.second.connections.empty() && !one.second.is_probing && !one.second.closes_after;
    });
  }
  std::erase_if(backends_, [](const auto& one) { return one.second.empty(); });
}

void Pool::tick(Backend& backend, Instant now) {
  const bool is_unwanted =
      std::exchange(backend.is_silent, false) || !takes_requests(context_.cluster().table, backend);
  for (auto it = backend.connections.begin(); it != backend.connections.end();) {
    (it++)->first->tick(now, is_unwanted);  // may drop itself
  }
  std::erase_if(backend.idle, [](const auto& one) { return one.second.empty(); });
  if (now - backend.closed_early_at > early_close_remembered_for) {
    backend.closes_after.reset();
  }
  if (backend.unanswered_since && now - *backend.unanswered_since >= probe_after &&
      !backend.is_probing) {
    probe(backend);
  }
}

void Pool::probe(Backend& backend) {
  const Cluster& cluster = context_.cluster();
  backend.is_probing = true;
  backend.probe = cluster.network.dial(
      cluster.lane, backend.address, {.timeout = probe_timeout},
      [&cluster, &backend, since = backend.unanswered_since](const auto& stream) {
        backend.is_probing = false;
        const bool is_unanswered = std::exchange(backend.unanswered_since, std::nullopt) == since;
        if (is_unanswered && !stream &&
            (stream.error().code == ErrorCode::timed_out ||
             stream.error().code == ErrorCode::unreachable)) {
          backend.is_silent = true;
          ++backend.silences;
          cluster.balancer.eject(backend.instance, cluster.lane.now(),
                                 names::core::DialFailure::silent);
        }
      });
}

}  // namespace synod::proxy
