// Snapshots of the agents, from the leading master's GET_AGENTS. Callers share one request.
//
// Threads  Confined to its Lane.
// Memory   The last snapshot. Destroying it abandons those who wait.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "orchestration/services/forecast/snapshot.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/ports/scope.h"
#include "platform/ports/turns.h"

namespace mesos::v1::master {
class Response;
}

namespace synod::services {

class AgentSnapshots {
 public:
  using Master = std::function<std::optional<ports::HostPort>()>;
  using Done = std::function<void(const forecast::SnapshotPtr&)>;

  AgentSnapshots(ports::Lane& lane, ports::Network& network, const ports::Tls& tls, Master master)
      : lane_(lane), http_(lane, network, {.tls = tls}), master_(std::move(master)), turns_(lane) {}

  void vouch_by(access::Voucher vouch) { vouch_ = std::move(vouch); }
  // A forecast::SnapshotSource.
  void get(forecast::Freshness freshness, Done done);

 private:
  using Answer = std::shared_ptr<const ::mesos::v1::master::Response>;
  struct Waiter {
    Instant not_before;
    Done done;
  };

  void fetch();
  // `then` comes only with an answer.
  void ask_master(int call_type, const std::function<void(const Answer&)>& then);
  void read_agents(const Answer& answer);
  void finish(const forecast::SnapshotPtr& snapshot);
  void serve(std::uint64_t waiter, const forecast::SnapshotPtr& snapshot);

  ports::Lane& lane_;
  http::Client http_;
  Master master_;
  access::Voucher vouch_;
  forecast::SnapshotPtr last_;
  std::optional<Instant> asked_at_;  // of the request under way
  std::string region_;               // of the master
  std::map<std::uint64_t, Waiter> waiters_;
  std::uint64_t waiters_made_ = 0;
  std::unique_ptr<http::Call> call_;
  ports::Turns turns_;
  ports::Scope scope_;
};

}  // namespace synod::services
