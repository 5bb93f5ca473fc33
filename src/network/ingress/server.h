// The way in from outside: listens, and hands requests on to the apps that want them (routes.h).
//
// It opens once it is known what runs, and keeps using that while no scheduler answers.
//
// Threads  Confined to its Lane.
// Memory   Borrows the Directory.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "network/ingress/access_log.h"
#include "network/ingress/counts.h"
#include "network/names/core/balancer.h"
#include "network/names/directory.h"
#include "network/proxy/proxy.h"
#include "network/routing/routes.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"

namespace synod::ingress {

struct Endpoint {
  ports::Address at;
  ports::Tls tls = {};
};

// The pointers are borrowed.
struct ServerOptions {
  std::vector<Endpoint> endpoints;
  std::string zone;  // whose instances come first
  std::vector<std::string> groups = {names::core::default_ingress_group};  // routes.h
  std::size_t connections_max = 10'000;
  proxy::Limits limits = {};
  names::calls::Sink* reports = nullptr;
  AccessLog* access_log = nullptr;
  std::function<bool()> reaches_quorum = [] { return true; };
};

class Server final : public names::DirectoryListener, public proxy::Router {
 public:
  Server(ports::Lane& lane, ports::Network& network, names::Directory& directory,
         ServerOptions options);
  ~Server() override;

  // Whether all endpoints can be listened at. They are opened once it is known what runs.
  Status start();
  // One more endpoint. While its port is taken, the others are served all the same.
  void listen_also(const Endpoint& endpoint);
  // The hosts and wildcards that have a certificate.
  void set_https_hosts(std::set<std::string> hosts) { https_hosts_ = std::move(hosts); }
  bool is_ready() const { return !listeners_.empty() && !is_stopping_ && !is_cut_off_; }
  // From the majority, whose ingresses serve. Requests that still arrive are served.
  void set_cut_off(bool is_cut_off) { is_cut_off_ = is_cut_off; }
  // The readiness URL fails from now on; all else is still served.
  void announce_stop() { is_stopping_ = true; }
  // Accepts no more connections; `done` once all requests are answered, or after a while.
  void drain(std::function<void()> done);
  // For Prometheus.
  std::string metrics() const;

 private:
  void on_change(const names::core::Change& change) override;
  void on_replaced() override;
  Result<const routing::Entry*, http::Response> route(const http::ProxiedRequest& request) override;
  void on_finished(const proxy::FinishedRequest& finished) override;

  bool needs_https(const routing::Entry& entry, const std::string& host) const;
  Status open();
  Result<std::unique_ptr<ports::Listener>> listen_at(const Endpoint& endpoint);
  void open_extra(const Endpoint& endpoint, bool has_warned);
  void open_or_retry();
  void watch_quorum();
  void await_drained(Instant deadline);

  ports::Lane& lane_;
  ports::Network& network_;
  names::Directory& directory_;
  const ServerOptions options_;
  routing::Routes routes_;
  names::core::Balancer balancer_;
  Counts counts_;
  proxy::Proxy proxy_;
  std::vector<std::unique_ptr<ports::Listener>> listeners_;
  std::set<std::string> https_hosts_;
  bool is_stopping_ = false;
  bool is_cut_off_ = false;
  std::uint64_t turned_away_ = 0;
  std::function<void()> drained_;
  ports::TimerId timer_;
  bool has_extra_ = false;
  ports::TimerId extra_timer_;
  Instant connected_until_;
  ports::TimerId quorum_timer_;
};

}  // namespace synod::ingress
