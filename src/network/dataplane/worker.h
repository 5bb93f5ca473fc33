// Carries connections on a Lane of its own, with its own copy of the table and its own balancer, so
// that workers share nothing. HTTP is balanced for each request, the rest for each connection.
//
// Threads  Made, used and destroyed on its Lane; WorkerPool posts to it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "network/dataplane/tcp_relay.h"
#include "network/names/directory.h"
#include "network/proxy/proxy.h"

namespace synod::dataplane {

class Worker final : private names::calls::Sink {
 public:
  // Called on the worker's Lane.
  struct Handler {
    std::function<void()> on_closed;
    std::function<void(names::calls::Tally)> on_counted;
    std::function<void(const proxy::Outcome&)> on_outcome;
  };

  Worker(ports::Lane& lane, ports::Network& network, std::string zone);
  ~Worker() override;

  ports::Lane& lane() const { return lane_; }  // from any Lane

  void start(Handler handler) { handler_ = std::move(handler); }
  void replace(names::core::Table table, const std::string& cluster);
  void apply(const names::core::Change& change);
  // Of a request that another worker has carried.
  void note(const proxy::Outcome& outcome);
  // `from`: the calling app, or "".
  void serve(std::unique_ptr<ports::Stream> caller, const proxy::Destination& to,
             const std::string& from);
  // HTTP clients are asked to reconnect.
  void drain() { http_->drain(); }

 private:
  void add(const names::calls::Key& key, const names::calls::Numbers& numbers) override;
  proxy::Cluster cluster() { return {lane_, network_, directory_.table(), balancer_}; }

  ports::Lane& lane_;
  ports::Network& network_;
  Handler handler_;
  names::Directory directory_;
  names::core::Balancer balancer_;
  proxy::LossWatch losses_{cluster()};
  names::calls::Tally counted_;
  std::unique_ptr<proxy::Proxy> http_;
  std::map<std::uint64_t, std::unique_ptr<TcpRelay>> relays_;
  std::uint64_t relays_made_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::dataplane
