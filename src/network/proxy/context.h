// What all connections of one Proxy share.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/proxy/loss_watch.h"
#include "network/proxy/pool.h"
#include "network/proxy/proxy.h"
#include "platform/ports/scope.h"

namespace synod::proxy {

// Above this many bytes that one side has not taken, the other side is no longer read.
inline constexpr std::size_t buffered_max = 128 << 10;

struct Client {
  http::Downstream origin;
  std::optional<Destination> destination;  // nullopt: its requests are routed
  std::shared_ptr<const std::string> caller;
  std::string key;  // of this connection alone
  // NTLM and Negotiate authenticate a connection. By app, the instance where this one has done so.
  mutable std::map<std::string, std::string> bound;
};

class Context {
 public:
  Context(const Cluster& cluster, const Options& options)
      : cluster_(cluster), options_(options), losses_(cluster), pool_(*this) {}

  const Cluster& cluster() const { return cluster_; }
  ports::Lane& lane() const { return cluster_.lane; }
  const Options& options() const { return options_; }
  const Limits& limits() const { return options_.limits; }
  LossWatch& losses() { return losses_; }
  Pool& pool() { return pool_; }

  void drain() { draining_since_ = draining_since_.value_or(lane().now()); }
  bool is_draining() const { return draining_since_.has_value(); }
  // Clients that were about to send have had time to do so.
  bool is_drain_overdue(Instant now) const {
    return draining_since_ && now - *draining_since_ > Duration::seconds(1);
  }

  // Destroys it once the callbacks that are running have returned.
  void dispose(std::unique_ptr<Disposable> object) {
    if (disposed_.empty()) {
      lane().post(scope_.wrap([this] { disposed_.clear(); }));
    }
    disposed_.push_back(std::move(object));
  }

 private:
  const Cluster cluster_;
  const Options options_;
  LossWatch losses_;
  Pool pool_;
  std::optional<Instant> draining_since_;
  std::vector<std::unique_ptr<Disposable>> disposed_;
  ports::Scope scope_;
};

}  // namespace synod::proxy
