// The leases of an agent's tasks: asks the master for renewals, and ends what its executor has not
// stopped in time. An expired lease is never renewed.
//
// Source   mesos/lease.h.
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "orchestration/agent/core/core.h"
#include "platform/ports/lane.h"

namespace synod::agent {

class Leases {
 public:
  using Expired = std::function<void(core::LimitReached)>;

  Leases(ports::Lane& lane, const core::Core& core, std::function<void()> request, Expired expired);
  ~Leases();
  Leases(const Leases&) = delete;
  Leases& operator=(const Leases&) = delete;

  // The container is started, or was found running. Its task may have no lease.
  void watch(const core::ContainerId& container);
  // A master has answered what was asked at that time.
  void renew(Instant asked);

 private:
  struct Lease {
    Duration length;
    Duration grace;
    Instant start;
  };

  void tick();
  void tick_after(Duration pause);

  ports::Lane& lane_;
  const core::Core& core_;
  std::function<void()> request_;
  Expired expired_;
  std::map<core::ContainerId, Lease> leases_;
  std::optional<Instant> renewed_;
  ports::TimerId timer_;
};

}  // namespace synod::agent
