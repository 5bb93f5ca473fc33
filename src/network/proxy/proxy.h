// An HTTP proxy that balances each request over the instances of an app. Clients speak HTTP/1 or
// HTTP/2; so do instances, by the name of their port.
//
// Threads  Confined to its Lane.
// Memory   Of each request a few hundred KiB that the slower side has not taken.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "network/names/calls/tally.h"
#include "network/proxy/dialer.h"
#include "network/routing/rule_list.h"
#include "platform/http/proxy.h"

namespace synod::proxy {

// The port is named "grpc" or "h2c".
bool speaks_http2(const names::core::Port& port);

inline routing::Request to_match(const http::ProxiedRequest& request) {
  return {request.target,
          request.method,
          {request.headers.begin(), request.headers.end()},
          request.is_https};
}

// The times do not apply to connections that have a fixed destination.
struct Limits {
  std::size_t header_size_max = 64 << 10;
  Duration head_time = Duration::seconds(10);
  Duration silence_max = Duration::seconds(60);           // of both sides, within a request
  Duration idle_max = Duration::seconds(60);              // between requests
  Duration stream_silence_max = Duration::seconds(3600);  // of WebSockets and gRPC calls
  bool is_behind_proxy = false;                           // its forwarding fields are believed
};

struct FinishedRequest {
  const http::ProxiedRequest& request;  // mostly empty if it was malformed
  std::string_view client;              // its address
  std::string_view protocol;            // "HTTP/1.1"
  std::string_view app;                 // "": it was not routed
  std::string_view instance;            // "": none got it
  int status = 0;                       // 0: the client left before the response
  Duration took;
  std::uint64_t bytes_in = 0;  // fields and body
  std::uint64_t bytes_out = 0;
};

class Router {
 public:
  virtual ~Router() = default;
  // The error is the response for the client.
  virtual Result<const routing::Entry*, http::Response> route(
      const http::ProxiedRequest& request) = 0;
  virtual void on_finished(const FinishedRequest& finished) = 0;
};

// A response that has changed what the Balancer holds of its instance.
struct Outcome {
  std::string app;
  std::string instance;
  bool is_bad = false;
};

// The pointers are borrowed.
struct Options {
  names::calls::Sink* reports = nullptr;  // for the schedulers
  Router* router = nullptr;
  Limits limits = {};
  std::function<void(const Outcome&)> on_outcome = {};  // for the proxies of other threads
};

class ClientConnection;
class Context;
struct Client;

class Proxy {
 public:
  Proxy(const Cluster& cluster, const Options& options);
  ~Proxy();
  Proxy(const Proxy&) = delete;
  Proxy& operator=(const Proxy&) = delete;

  // A client from outside, whose requests Options::router routes. The stream is not attached yet.
  void serve(std::unique_ptr<ports::Stream> stream);
  // A client that has called the app itself: requests pass unchanged unless it has rules, and
  // whatever is not plain HTTP goes through a tunnel to one instance. `caller` is the calling app,
  // which may be filled in later; nullptr or "": unknown. `on_closed` must not destroy the Proxy.
  void serve(std::unique_ptr<ports::Stream> stream, Destination to,
             std::shared_ptr<const std::string> caller, std::function<void()> on_closed = {});

  // After the app has changed in the table, or has left it.
  void refresh(const std::string& app);

  std::size_t connections() const { return clients_.size(); }
  // Each client's next response is its last. Idle clients from outside are closed soon; other idle
  // ones and tunnels stay.
  void drain();

 private:
  void add(std::unique_ptr<ports::Stream> stream, Client client, std::function<void()> on_closed);
  void schedule_tick();
  void tick();

  std::unique_ptr<Context> context_;
  std::map<std::uint64_t, std::unique_ptr<ClientConnection>> clients_;
  std::uint64_t accepted_ = 0;
  ports::TimerId timer_;
};

}  // namespace synod::proxy
