#include "coordination/coordinator/zookeeper/zookeeper_metrics.h"

#include <array>
#include <string>

namespace synod::coordinator {
namespace {

// "op_count_" and each name, made once.
const std::array<std::string, OperationCounts::names.size()>& full_names() {
  static const auto all = [] {
    std::array<std::string, OperationCounts::names.size()> made;
    for (std::size_t i = 0; i < made.size(); ++i) {
      made[i] = "op_count_" + std::string(OperationCounts::names[i]);
    }
    return made;
  }();
  return all;
}

}  // namespace

std::vector<NamedCounter> counters_of(const EdgeFacts& facts) {
  const EdgeStats& stats = facts.stats;
  const ClusterView& cluster = facts.cluster;
  std::vector<NamedCounter> all = {
      {"connection_request_count", stats.connections_accepted},
      {"connection_rejected", stats.connections_refused},
      {"connection_drop_count", stats.connections_closed},
      {"bytes_received_count", stats.received_bytes},
      {"response_bytes", stats.sent_bytes},
      {"stale_sessions_expired", cluster.sessions_expired},
      {"ttl_node_created_count", cluster.ttl_nodes_made},
      {"ttl_node_deleted_count", cluster.ttl_nodes_removed},
      {"op_count_total", stats.operations.total() + stats.sessions_created},
      {"op_count_create_session", stats.sessions_created}};
  for (std::size_t i = 0; i < OperationCounts::names.size(); ++i) {
    all.push_back({full_names()[i], stats.operations.of(i)});
  }
  return all;
}

std::vector<NamedSummary> summaries_of(const EdgeFacts& facts) {
  return {{"fsynctime", &facts.cluster.stages.flush},
          {"snapshottime", &facts.cluster.snapshots},
          {"election_time", &facts.cluster.unserved},
          {"readlatency", &facts.stats.read},
          {"updatelatency", &facts.stats.write}};
}

}  // namespace synod::coordinator
