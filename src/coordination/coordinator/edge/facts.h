// What an Edge tells monitors of itself, its clients and the state. Each door writes it down in its
// own way.
//
// Purity  Values.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordination/coordinator/edge/client_facts.h"
#include "coordination/coordinator/edge/operation_counts.h"
#include "coordination/coordinator/messages/latency.h"
#include "coordination/coordinator/messages/shared.h"
#include "coordination/znode/state.h"

namespace synod::coordinator {

// What costs more than a glance: asked for by who tells it.
struct FactsWanted {
  bool clients = false;
  bool watches = false;
  bool ephemerals = false;  // and the sessions' timeouts
  bool namespaces = false;
};

// Since start; latencies in microseconds.
struct EdgeStats {
  std::uint64_t received = 0;  // frames
  std::uint64_t sent = 0;
  std::uint64_t latency_min_us = 0;
  std::uint64_t latency_max_us = 0;
  std::uint64_t latency_sum_us = 0;
  std::uint64_t latency_count = 0;
  std::uint64_t connections_accepted = 0;
  std::uint64_t connections_refused = 0;
  std::uint64_t connections_closed = 0;
  std::uint64_t sessions_created = 0;
  std::uint64_t received_bytes = 0;
  std::uint64_t sent_bytes = 0;
  OperationCounts operations;
  std::uint64_t auth_failed = 0;
  std::uint64_t writes_refused = 0;  // they would have made the state larger, which is at its limit
  std::uint64_t clients_cut = 0;     // they did not read what they were sent
  std::uint64_t slow_requests = 0;   // slower than EdgeOptions::slow_request
  Histogram reply;                   // applied -> taken here
  Histogram write;                   // a write read -> its reply written
  Histogram read;                    // the same of a read
};

struct SessionFacts {
  SessionId id;
  std::int32_t timeout_ms = 0;
  std::set<std::string> ephemerals;  // paths
};

// Lists some more sessions and paths, from where the last ones end; false once all are there.
bool list_more(const std::map<SessionId, znode::Session>& sessions,
               std::vector<SessionFacts>* listed, std::size_t most = 1000);

struct EdgeFacts {
  Instant now;
  Instant started;
  ClusterView cluster;
  znode::Counts counts;
  Zxid zxid;
  std::uint64_t digest = 0;
  EdgeStats stats;
  bool reads_only = false;  // without a quorum
  bool enforces_quota = false;
  std::string namespaces;  // lines of mntr
  std::size_t connections = 0;
  std::size_t outstanding = 0;
  std::uint64_t held_back = 0;                                 // times that too much was held
  std::size_t held_bytes = 0;                                  // of requests that are not answered
  std::size_t watches = 0;                                     // of both tables
  std::size_t data_watches = 0;                                // the words show the data table only
  std::size_t watching = 0;                                    // connections
  std::size_t paths_watched = 0;                               // of the data table
  std::vector<ClientFacts> clients;                            // stat, cons
  std::vector<SessionFacts> sessions;                          // dump
  std::string members;                                         // the text of /zookeeper/config
  std::vector<std::pair<SessionId, std::string>> watch_pairs;  // wchc, wchp; by path
};

}  // namespace synod::coordinator
