// Which coordinators serve, as this node sees them.
//
// It keeps an idle ZooKeeper session at each. A coordinator of any release ends that connection
// when it has no quorum, and the client ends it when the coordinator is silent.
//
// Threads  Confined to its Lane.
#pragma once

#include <memory>
#include <vector>

#include "coordination/zkclient/client.h"
#include "platform/ports/lane.h"

namespace synod::dataplane {

struct CoordinatorState {
  ports::HostPort server;
  bool serves = false;
  Instant since;
};

// Those that serve; all, if none does.
std::vector<ports::HostPort> usable_coordinators(const std::vector<CoordinatorState>& all);
// Those whose clients should reconnect. None while the whole ensemble is down or just recovering.
std::vector<ports::HostPort> failed_coordinators(const std::vector<CoordinatorState>& all,
                                                 Instant now);

class CoordinatorHealth {
 public:
  CoordinatorHealth(ports::Lane& lane, ports::Network& network, zkclient::ConnectString connect)
      : lane_(lane), network_(network), connect_(std::move(connect)) {}

  // Of the present members. The first call opens the sessions.
  std::vector<CoordinatorState> poll();
  void stop() { probes_.clear(); }

 private:
  struct Probe {
    CoordinatorState state;
    std::unique_ptr<zkclient::Client> session;
  };

  ports::Lane& lane_;
  ports::Network& network_;
  const zkclient::ConnectString connect_;
  std::vector<Probe> probes_;
};

}  // namespace synod::dataplane
