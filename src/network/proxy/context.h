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
#include "network/routing/retry_budget.h"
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

  void refresh(const std::string& app) {
    const names::core::Row* row = cluster_.table.find(app);
    rules_.erase(app);
    if (row == nullptr) {
      retry_budgets_.erase(app);
    } else if (routing::PortRules rules = routing::port_rules_of(row->app); !rules.empty()) {
      rules_[app] = std::move(rules);
    }
  }
  // Of the app that the client has called; nullptr if there are none.
  const routing::RuleList* rules_for(const Client& client) const {
    if (!client.destination) {
      return nullptr;
    }
    const auto app = rules_.find(client.destination->app);
    const std::size_t port = client.destination->port;
    return app != rules_.end() && app->second.contains(port) ? &app->second.at(port) : nullptr;
  }
  routing::RetryBudget& retry_budget(const std::string& app) { return retry_budgets_[app]; }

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
  std::map<std::string, routing::PortRules> rules_;
  std::map<std::string, routing::RetryBudget> retry_budgets_;
  std::optional<Instant> draining_since_;
  std::vector<std::unique_ptr<Disposable>> disposed_;
  ports::Scope scope_;
};

}  // namespace synod::proxy
