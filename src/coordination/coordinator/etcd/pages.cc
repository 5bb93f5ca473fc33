#include "coordination/coordinator/etcd/pages.h"

#include <fmt/format.h>

#include "platform/http/prometheus.h"

namespace synod::coordinator::etcd {
namespace {

void add_fsync_histogram(http::MetricsWriter& out, const Histogram& flushes) {
  std::vector<http::MetricValue> bounds;
  std::vector<std::uint64_t> counts;
  for (const std::int64_t bound : Histogram::bounds_us) {
    counts.push_back(flushes.in_bucket(bounds.size()));
    bounds.emplace_back(Duration::micros(bound));
  }
  counts.push_back(flushes.in_bucket(bounds.size()));
  out.histogram("etcd_disk_wal_fsync_duration_seconds", "Time to flush the log.")
      .add_histogram({}, bounds, counts, Duration::micros(flushes.sum_us()));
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
  out.gauge("etcd_server_proposals_pending", "Slots that are not applied yet.")
      .add(view.last.value() - std::min(view.last, view.applied).value());
  out.gauge("etcd_server_quota_backend_bytes").add(context.options.quota_bytes.value_or(0));
  add_fsync_histogram(out, view.stages.flush);
  context.edge.read([&out](const keyspace::Store& store) {
    out.gauge("etcd_mvcc_db_total_size_in_bytes").add(store.size_bytes());
    out.gauge("etcd_mvcc_db_total_size_in_use_in_bytes").add(store.size_bytes());
    out.gauge("etcd_debugging_mvcc_keys_total").add(store.history().index().live());
    out.gauge("etcd_debugging_mvcc_current_revision").add(store.history().revision());
    out.gauge("etcd_debugging_mvcc_compact_revision").add(store.history().compacted());
  });
  return out.take();
}

http::Response health_response(bool is_json, std::string_view trouble) {
  const int status = trouble.empty() ? 200 : 503;
  return is_json ? http::json_response(status, fmt::format(R"({{"health":"{}","reason":"{}"}})",
                                                           trouble.empty(), trouble))
                 : http::text_response(status, fmt::format("{}\n", status == 200 ? "ok" : trouble));
}

void serve_health(Context& context, const http::Request& request, http::Responder responder) {
  const auto query = [&request](const char* name) {
    const auto found = request.query.find(name);
    return found == request.query.end() ? std::string() : found->second;
  };
  const bool is_json = request.path == "/health";
  if (is_json && query("exclude") != "NOSPACE" &&
      context.edge.read([](const keyspace::Store& store) { return store.no_space(); })) {
    return responder.respond(health_response(true, "ALARM NOSPACE"));
  }
  if (request.path == "/livez" || query("serializable") == "true") {
    return responder.respond(health_response(is_json, ""));
  }
  if (context.edge.lost_leader()) {
    return responder.respond(health_response(is_json, "RAFT NO LEADER"));
  }
  context.edge.barrier([is_json, responder = std::move(responder)](keyspace::Failure f) mutable {
    responder.respond(health_response(is_json, etcdwire::error_of(f).text));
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
