#include "network/ingress/server.h"

#include <algorithm>
#include <utility>

#include "network/routing/issuer.h"
#include "platform/base/text/strings.h"

namespace synod::ingress {
namespace {

constexpr Duration listen_retry_interval = Duration::seconds(1);
constexpr Duration drain_poll_interval = Duration::millis(50);
constexpr Duration drained_within = Duration::seconds(10);
constexpr char readiness_path[] = "/.well-known/synod/ready";
constexpr char connected_path[] = "/.well-known/synod/connected";
constexpr Duration quorum_grace = Duration::seconds(5);  // outlasts an election

// The last address is the peer's. Before it stands the one that a trusted proxy has seen; all
// earlier ones are the client's own claims.
std::string_view client_of(const http::ProxiedRequest& request) {
  const auto hops = text::split_trimmed(request.headers.get("X-Forwarded-For"), ',');
  return hops[hops.size() > 1 ? hops.size() - 2 : 0];
}

}  // namespace

Server::Server(ports::Lane& lane, ports::Network& network, names::Directory& directory,
               ServerOptions options)
    : lane_(lane),
      network_(network),
      directory_(directory),
      options_(std::move(options)),
      routes_(options_.groups),
      balancer_(options_.zone),
      proxy_({lane, network, directory.table(), balancer_},
             {.reports = options_.reports, .router = this, .limits = options_.limits}) {
  directory_.add(*this);
  watch_quorum();
}

Server::~Server() {
  directory_.remove(*this);
  lane_.cancel(timer_);
  lane_.cancel(extra_timer_);
  lane_.cancel(quorum_timer_);
}

void Server::watch_quorum() {
  if (options_.reaches_quorum()) {
    connected_until_ = lane_.now() + quorum_grace;
  }
  quorum_timer_ = lane_.after(Duration::seconds(1), [this] { watch_quorum(); });
}

Status Server::start() {
  SYNOD_TRY(open());
  if (directory_.is_known()) {
    on_replaced();
  } else {
    listeners_.clear();
  }
  return {};
}

Result<std::unique_ptr<ports::Listener>> Server::listen_at(const Endpoint& endpoint) {
  const auto accept = [this](std::unique_ptr<ports::Stream> stream) {
    if (proxy_.connections() < options_.connections_max) {
      proxy_.serve(std::move(stream));
    } else {
      ++turned_away_;
    }
  };
  ports::ListenOptions listen;
  listen.backlog = 1024;
  listen.tls = endpoint.tls;
  listen.tls.protocols = {"h2", "http/1.1"};
  return network_.listen(lane_, endpoint.at, listen, accept);
}

Status Server::open() {
  for (const Endpoint& endpoint : options_.endpoints) {
    SYNOD_TRY_ASSIGN(auto listener, listen_at(endpoint));
    listeners_.push_back(std::move(listener));
  }
  return {};
}

void Server::listen_also(const Endpoint& endpoint) {
  if (!std::exchange(has_extra_, true)) {
    open_extra(endpoint, false);
  }
}

void Server::open_extra(const Endpoint& endpoint, bool has_warned) {
  if (!listeners_.empty()) {
    auto listener = listen_at(endpoint);
    if (listener) {
      lane_.log().info("ingress", "listening on {}", ports::to_string(endpoint.at));
      listeners_.push_back(*std::move(listener));
      return;
    }
    if (!std::exchange(has_warned, true)) {
      lane_.log().warning("ingress", "no HTTPS: {}", to_string(listener.error()));
    }
  }
  extra_timer_ = lane_.after(listeners_.empty() ? drain_poll_interval : listen_retry_interval,
                             [this, endpoint, has_warned] { open_extra(endpoint, has_warned); });
}

void Server::open_or_retry() {
  if (!listeners_.empty() || drained_) {
    return;
  }
  lane_.cancel(timer_);
  if (const Status opened = open(); !opened) {
    listeners_.clear();
    lane_.log().warning("ingress", "{}", to_string(opened.error()));
    timer_ = lane_.after(listen_retry_interval, [this] { open_or_retry(); });
  }
  for (const auto& listener : listeners_) {
    lane_.log().info("ingress", "listening on {}", ports::to_string(listener->address()));
  }
}

void Server::on_replaced() {
  const names::core::Table& table = directory_.table();
  routes_.clear();
  for (const auto& [name, row] : table.rows()) {
    routes_.put(row.app);
  }
  for (const std::string& app : counts_.apps()) {
    if (table.find(app) == nullptr) {
      counts_.remove(app);
      balancer_.forget(app);
    }
  }
  open_or_retry();
}

void Server::on_change(const names::core::Change& change) {
  for (const names::core::AppChange& one : change.apps) {
    const names::core::Row* row = directory_.table().find(one.name);
    if (row == nullptr) {
      routes_.remove(one.name);
      counts_.remove(one.name);
      balancer_.forget(one.name);
      proxy_.refresh(one.name);
    } else if (one.app) {
      routes_.put(row->app);
    }
  }
}

Result<const routing::Entry*, http::Response> Server::route(const http::ProxiedRequest& request) {
  if (request.target == connected_path && lane_.now() > connected_until_) {
    return http::text_response(503, "No quorum of coordinators is reachable.\n");
  }
  if (request.target == readiness_path || request.target == connected_path) {
    return is_ready() ? http::text_response(200, "Ready.\n")
                      : http::text_response(503, is_cut_off_ ? "Cut off.\n" : "Stopping.\n");
  }
  const std::string& host = request.host;
  if (const auto proof = routing::challenge_response(directory_.table(), host, request.target)) {
    return http::text_response(200, *proof);
  }
  const routing::Entry* found = routes_.find(host, proxy::to_match(request));
  if (found == nullptr) {
    return http::text_response(
        404, "No app is routed for " +
                 (host.empty() ? "requests without a host" : host + " and this path") + ".\n");
  }
  if (routes_.may_deny() && !routes_.admits(host, proxy::to_match(request), client_of(request))) {
    return http::text_response(403, "Your address may not use this route.\n");
  }
  if (found->is_blocked) {
    return http::text_response(
        403, "This app restricts access in a way that the ingress cannot enforce.\n");
  }
  if (!request.is_https && needs_https(*found, host)) {
    http::Response redirect = http::text_response(308, "HTTPS is required.\n");
    redirect.headers.add("Location", "https://" + names::core::plain_host(host) + request.target);
    return redirect;
  }
  return found;
}

// A certificate implies it, if the port of the redirect is ours and the route does not opt out.
bool Server::needs_https(const routing::Entry& entry, const std::string& host) const {
  if (entry.is_https_only || https_hosts_.empty()) {
    return entry.is_https_only;
  }
  const std::string name = names::core::plain_host(host);
  const std::size_t dot = name.find('.');
  const bool has_certificate =
      https_hosts_.contains(name) ||
      (dot != std::string::npos && https_hosts_.contains("*" + name.substr(dot)));
  constexpr std::uint16_t https_port = 443;
  if (!has_certificate || std::ranges::none_of(listeners_, [](const auto& one) {
        return one->address().port == https_port;
      })) {
    return false;
  }
  if (entry.rule != nullptr) {
    return entry.listener != routing::Listener::http;
  }
  const names::core::Row* row = directory_.table().find(entry.app);
  return row != nullptr && !row->app.labels.contains("ingress.https");
}

void Server::on_finished(const proxy::FinishedRequest& finished) {
  if (directory_.table().find(finished.app) != nullptr) {
    counts_.add(finished);
  }
  if (options_.access_log != nullptr) {
    options_.access_log->add(finished);
  }
}

void Server::drain(std::function<void()> done) {
  drained_ = std::move(done);
  listeners_.clear();
  proxy_.drain();
  await_drained(lane_.now() + drained_within);
}

void Server::await_drained(Instant deadline) {
  lane_.cancel(timer_);
  timer_ = lane_.after(drain_poll_interval, [this, deadline] {
    proxy_.connections() == 0 || lane_.now() >= deadline ? drained_() : await_drained(deadline);
  });
}

std::string Server::metrics() const {
  http::MetricsWriter out;
  counts_.write(out);
  out.gauge("synod_ingress_connections", "Open client connections.").add(proxy_.connections());
  out.counter("synod_ingress_turned_away_total", "Connections rejected at the connection limit.")
      .add(turned_away_);
  return out.take();
}

}  // namespace synod::ingress
