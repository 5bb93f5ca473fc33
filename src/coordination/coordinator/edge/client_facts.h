// One client's connection as monitors are told of it.
//
// Source  Apache ZooKeeper 3.9.5, ServerCnxn and NIOServerCnxn.
// Purity  Values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "platform/base/ids.h"
#include "platform/ports/address.h"

namespace synod::coordinator {

// Of a connection's answers, in milliseconds. Small: there are many thousand of them.
struct ClientLatency {
  std::uint32_t last = 0;
  std::uint32_t min = UINT32_MAX;  // until there is one
  std::uint32_t max = 0;
  std::uint32_t sum = 0;  // ends at its greatest value

  void add(std::uint32_t ms);
};

struct ClientFacts {
  ports::Address address;
  std::size_t outstanding = 0;
  std::uint64_t received = 0;
  std::uint64_t sent = 0;
  SessionId session;  // 0: none yet, and nothing below
  std::int32_t last_op = 0;
  std::int64_t established_at_ms = 0;  // since 1970
  std::int32_t timeout_ms = 0;
  std::int32_t last_xid = -1;
  std::int64_t last_zxid = 0;
  std::int64_t last_response_ms = 0;  // by the server's own clock
  ClientLatency latency;

  std::uint32_t latency_min() const { return std::min(latency.min, latency.max); }
  std::uint64_t latency_average() const { return sent == 0 ? 0 : latency.sum / sent; }
};

}  // namespace synod::coordinator
