// What the /metrics page of etcd's port needs from other Lanes.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "coordination/coordinator/messages/latency.h"
#include "platform/base/ids.h"

namespace synod::coordinator {

// Of one edge since the start. Methods are values of etcdwire::MethodId.
struct EtcdCallCounts {
  std::map<int, std::uint64_t> started;
  std::map<std::pair<int, int>, std::uint64_t> handled;  // by method and gRPC code
  std::uint64_t writes_failed = 0;                       // without an outcome
  std::map<int, Histogram> durations = {};               // by method

  friend bool operator==(const EtcdCallCounts&, const EtcdCallCounts&) = default;
};

struct PeerMetrics {
  Histogram round_trips;
  std::uint64_t failures = 0;  // connections that broke or could not be made
};

struct EtcdMetrics {
  std::map<std::uint32_t, EtcdCallCounts> edges;  // by EdgeIndex
  std::map<NodeId, PeerMetrics> peers;
};

}  // namespace synod::coordinator
