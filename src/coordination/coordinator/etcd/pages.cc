#include "coordination/coordinator/etcd/pages.h"

#include <fmt/format.h>

#include "coordination/coordinator/messages/task_peer.h"
#include "platform/http/prometheus.h"

namespace synod::coordinator::etcd {
namespace {

void add_durations(http::MetricFamily& family, const http::MetricLabels& labels,
                   const Histogram& durations) {
  std::vector<http::MetricValue> bounds;
  std::vector<std::uint64_t> counts;
  for (const std::int64_t bound : Histogram::bounds_us) {
    counts.push_back(durations.in_bucket(bounds.size()));
    bounds.emplace_back(Duration::micros(bound));
  }
  counts.push_back(durations.in_bucket(bounds.size()));
  family.add_histogram(labels, bounds, counts, Duration::micros(durations.sum_us()));
}

void add_peer_metrics(http::MetricsWriter& out, const std::map<NodeId, PeerMetrics>& peers) {
  const auto to = [](NodeId id) {
    return http::MetricLabels{{"To", fmt::format("{:x}", id.value())}};
  };
  auto round_trips = out.histogram("etcd_network_peer_round_trip_time_seconds");
  for (const auto& [id, peer] : peers) {
    add_durations(round_trips, to(id), peer.round_trips);
  }
  auto failures = out.counter("etcd_network_peer_sent_failures_total",
                              "Connections that broke or could not be made.");
  for (const auto& [id, peer] : peers) {
    failures.add(to(id), peer.failures);
  }
}

http::MetricLabels grpc_labels(const etcdwire::Method& method) {
  using etcdwire::MethodId;
  const bool streams_responses = method.id == MethodId::snapshot || method.id == MethodId::observe;
  const char* type = method.streams_requests() ? "bidi_stream"
                     : streams_responses       ? "server_stream"
                                               : "unary";
  return {
      {"grpc_method", std::string(method.name())},
      {"grpc_service", std::string(method.grpc_path.substr(1, method.grpc_path.rfind('/') - 1))},
      {"grpc_type", type}};
}

void add_call_metrics(http::MetricsWriter& out, EtcdCallCounts sum) {
  static constexpr std::array code_names{
      "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
      "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
      "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
      "DataLoss", "Unauthenticated"};
  std::map<int, http::MetricLabels> labels;
  auto started = out.counter("grpc_server_started_total", "Calls, those of the gateway too.");
  for (const etcdwire::Method& method : etcdwire::all_methods()) {
    if (const int id = static_cast<int>(method.id); method.id != etcdwire::MethodId::refused) {
      started.add(labels[id] = grpc_labels(method), sum.started[id]);
      // rate() does not see the first increase of a series that begins with it.
      for (const int code : {0, 14}) {
        sum.handled.try_emplace({id, code});
      }
    }
  }
  auto handled = out.counter("grpc_server_handled_total");
  for (const auto& [key, count] : sum.handled) {
    http::MetricLabels all = labels[key.first];
    all.emplace(all.begin(), "grpc_code", code_names.at(static_cast<std::size_t>(key.second)));
    handled.add(all, count);
  }
  auto durations = out.histogram("grpc_server_handling_seconds",
                                 "Calls that neither stream nor wait for a lock.");
  for (const auto& [id, times] : sum.durations) {
    add_durations(durations, labels[id], times);
  }
  out.counter("etcd_server_proposals_failed_total", "Writes that timed out.")
      .add(sum.writes_failed);
}

// Of what the engine has, never this edge's newer counts: the next page may come from another edge,
// and a counter must not fall.
EtcdCallCounts sum_of_edges(const EtcdMetrics& metrics) {
  EtcdCallCounts sum;
  for (const auto& [edge, counts] : metrics.edges) {
    for (const auto& [method, count] : counts.started) {
      sum.started[method] += count;
    }
    for (const auto& [key, count] : counts.handled) {
      sum.handled[key] += count;
    }
    for (const auto& [method, times] : counts.durations) {
      sum.durations[method].add(times);
    }
    sum.writes_failed += counts.writes_failed;
  }
  return sum;
}

std::string metrics_text(const Context& context) {
  const ClusterView view = context.edge.read_shared([](const Shared& s) { return s.view; });
  http::MetricsWriter out;
  out.gauge("etcd_server_version").add({{"server_version", etcdwire::server_version}}, 1);
  out.gauge("etcd_server_has_leader").add(view.serving ? 1 : 0);
  out.gauge("etcd_server_is_leader").add(view.role == paxos::Role::leader ? 1 : 0);
  out.gauge("etcd_server_is_learner").add(view.observes ? 1 : 0);
  out.counter("etcd_server_leader_changes_seen_total").add(context.edge.leaders_seen());
  out.gauge("etcd_server_proposals_applied_total", "Slots of the log.").add(view.applied.value());
  out.gauge("etcd_server_proposals_committed_total", "The same: slots count once they are applied.")
      .add(view.applied.value());
  out.gauge("etcd_server_proposals_pending", "Slots that are not applied yet.")
      .add(view.last.value() - std::min(view.last, view.applied).value());
  out.gauge("etcd_server_quota_backend_bytes").add(context.options.quota_bytes.value_or(0));
  auto flushes = out.histogram("etcd_disk_wal_fsync_duration_seconds", "Time to flush the log.");
  add_durations(flushes, {}, view.stages.flush);
  const EtcdMetrics metrics =
      context.edge.read_shared([](const Shared& shared) { return shared.etcd_metrics; });
  add_peer_metrics(out, metrics.peers);
  add_call_metrics(out, sum_of_edges(metrics));
  if (context.resident_bytes) {
    out.gauge("process_resident_memory_bytes").add(context.resident_bytes());
  }
  context.edge.read([&out](const keyspace::Store& store) {
    out.gauge("etcd_mvcc_db_total_size_in_bytes").add(store.size_bytes());
    out.gauge("etcd_mvcc_db_total_size_in_use_in_bytes").add(store.size_bytes());
    out.gauge("etcd_debugging_mvcc_keys_total").add(store.history().index().live());
    out.gauge("etcd_debugging_mvcc_current_revision").add(store.history().revision());
    out.gauge("etcd_debugging_mvcc_compact_revision").add(store.history().compacted());
  });
  return out.take();
}

// `check`: what ?verbose lists; empty without that.
http::Response health_response(bool is_json, std::string_view check, std::string_view trouble) {
  const int status = trouble.empty() ? 200 : 503;
  if (is_json) {
    return http::json_response(
        status, fmt::format(R"({{"health":"{}","reason":"{}"}})", trouble.empty(), trouble));
  }
  return http::text_response(status,
                             check.empty()   ? fmt::format("{}\n", status == 200 ? "ok" : trouble)
                             : status == 200 ? fmt::format("[+]{} ok\nok\n", check)
                                             : fmt::format("[-]{} failed: {}\n", check, trouble));
}

void serve_health(Context& context, const http::Request& request, http::Responder responder) {
  const auto query = [&request](const char* name) {
    const auto found = request.query.find(name);
    return found == request.query.end() ? std::string() : found->second;
  };
  const bool is_json = request.path == "/health";
  if (is_json && query("exclude") != "NOSPACE" &&
      context.edge.read([](const keyspace::Store& store) { return store.no_space(); })) {
    return responder.respond(health_response(true, "", "ALARM NOSPACE"));
  }
  const bool is_local = request.path == "/livez" || query("serializable") == "true";
  const char* check = !request.query.contains("verbose") ? ""
                      : is_local                         ? "serializable_read"
                                                         : "linearizable_read";
  if (is_local) {
    return responder.respond(health_response(is_json, check, ""));
  }
  if (context.edge.lost_leader()) {
    return responder.respond(health_response(is_json, check, "RAFT NO LEADER"));
  }
  context.edge.barrier(
      namespace_of(task_of(request.peer)),
      [is_json, check, responder = std::move(responder)](keyspace::Failure f) mutable {
        responder.respond(health_response(is_json, check, etcdwire::error_of(f).text));
      });
}

}  // namespace

void serve_page(Context& context, const http::Request& request, http::Responder responder) {
  if (request.path == "/version") {
    responder.respond(http::json_response(
        200, fmt::format(R"({{"etcdserver":"{0}","etcdcluster":"{1}","storage":"{1}"}})",
                         etcdwire::server_version, etcdwire::cluster_version)));
  } else if (request.path == "/metrics") {
    responder.respond(http::metrics_response(metrics_text(context)));
  } else if (request.path == "/health" || request.path == "/livez" || request.path == "/readyz") {
    serve_health(context, request, std::move(responder));
  } else {
    responder.respond(error_response(
        {5, request.path.starts_with("/v2/") ? "etcd's v2 API is not supported" : "Not Found"},
        true));
  }
}

}  // namespace synod::coordinator::etcd
