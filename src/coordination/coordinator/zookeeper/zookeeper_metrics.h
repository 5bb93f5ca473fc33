// Counters and summaries under the names that ZooKeeper's metrics have, so that its dashboards and
// alerts find them. Those that would have no true value here are left out.
//
// Source  Apache ZooKeeper 3.10, org.apache.zookeeper.server.ServerMetrics.
// Purity  Pure: what an Edge gathered is written down.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "coordination/coordinator/edge/facts.h"
#include "coordination/coordinator/messages/latency.h"

namespace synod::coordinator {

struct NamedCounter {
  std::string_view name;
  std::uint64_t value = 0;
};
std::vector<NamedCounter> counters_of(const EdgeFacts& facts);

// Writes that a quota refused, by the folder of the root that they were in.
inline constexpr std::string_view quota_counter = "quota_exceeded_error_per_namespace";

// In milliseconds, as ZooKeeper tells them.
struct NamedSummary {
  std::string_view name;
  const Histogram* histogram = nullptr;  // borrowed from the facts
};
std::vector<NamedSummary> summaries_of(const EdgeFacts& facts);

}  // namespace synod::coordinator
