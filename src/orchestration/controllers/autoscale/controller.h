// Observes the apps with `autoscale` once a second, and gives the core their counts.
//
// Cost     Without such an app, a look at the list of apps. Else also one request to the master.
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "orchestration/controllers/autoscale/core/scaler.h"
#include "orchestration/operations/leader_route.h"
#include "orchestration/services/core/core.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::autoscale {

class Controller {
 public:
  struct Callbacks {
    std::function<void(const services::core::Event&)> submit;
    // None unless this process leads, and knows the quotas.
    std::function<std::optional<ports::HostPort>()> master;
    access::Voucher vouch;
    std::function<std::string()> framework_id;
  };

  Controller(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
             const services::core::Core& core, Callbacks callbacks);

  void serve(http::Router& router, const operations::FindLeader& leader) const;
  void lead() { tick(); }
  void count_requests(const std::string& app, std::uint64_t count);

 private:
  struct Scaled {
    Scaler scaler;
    std::uint64_t requests = 0;
    Decision last = {0, "MissingData", "nothing has been measured yet"};
    WallTime decided_at;
  };

  void tick();
  void ask(const ports::HostPort& master);
  void take_usage(const json::Value& usage);
  Decision decide(const services::core::Core::Entry& entry, Scaled& scaled) const;

  ports::Lane& lane_;
  http::Client client_;
  const services::core::Core& core_;
  const Callbacks callbacks_;
  std::map<std::string, Scaled> apps_;
  std::map<std::string, Sample> samples_;  // by task
  bool are_nodes_heard_ = false;
  bool is_asking_ = false;
  std::unique_ptr<http::Call> call_;
  ports::Scope scope_;
};

}  // namespace synod::autoscale
