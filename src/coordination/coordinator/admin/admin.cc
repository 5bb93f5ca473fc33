#include "coordination/coordinator/admin/admin.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <memory>
#include <utility>

#include "coordination/coordinator/admin/admin_access.h"
#include "coordination/coordinator/admin/admin_commands.h"
#include "coordination/coordinator/zookeeper/zookeeper_metrics.h"
#include "platform/http/prometheus.h"
#include "platform/json/value.h"

namespace synod::coordinator {
namespace {

using Json = json::Value;

constexpr int service_unavailable = 503;
constexpr int not_implemented = 501;
constexpr int too_many_requests = 429;
constexpr std::string_view mntr_prefix = "zk_";

bool is_number(std::string_view text) {
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return !text.empty() && error == std::errc() && end == text.data() + text.size();
}

std::string_view without_prefix(std::string_view key) {
  return key.starts_with(mntr_prefix) ? key.substr(mntr_prefix.size()) : key;
}

}  // namespace

Admin::Admin(Edge& edge, ports::Network& network, AdminOptions options)
    : edge_(edge),
      options_(std::move(options)),
      audit_(edge.lane(), {}),
      router_([this](const http::Request& request, const access::Need& need) {
        return guard(request, need);
      }),
      server_(edge.lane(), network, http::ServerOptions{.tls = options_.tls},
              [this](http::Request request, http::Responder responder) {
                router_(std::move(request), std::move(responder));
              }) {
  add_routes();
  router_.audit_by(&audit_);
}

void Admin::add_routes() {
  using access::Right;
  using access::Where;
  const auto page = [this](const char* path, Page make) {
    router_.add("GET", path, {Right::see, Where::open},
                [this, make](const http::Request&, http::Responder responder) {
                  responder.respond((this->*make)());
                });
  };
  page("/health", &Admin::health);
  page("/ready", &Admin::ready);
  router_.add(
      "GET", "/metrics", {Right::see, Where::open},
      [this](const http::Request&, http::Responder responder) {
        responder.respond(http::metrics_response(metrics_text(edge_.facts({}), edge_.options())));
      });
  if (!options_.only_metrics) {
    add_commands();
  }
  router_.otherwise([this](const http::Request&, http::Responder responder) {
    responder.respond(http::error_response(
        404, "not found; available paths: /health, /ready, /metrics" +
                 (options_.only_metrics ? std::string() : ", " + options_.commands_url)));
  });
}

void Admin::add_commands() {
  using access::Right;
  using access::Where;
  const std::string& url = options_.commands_url;
  router_.add("GET", url, {Right::see, Where::open},
              [this](const http::Request&, http::Responder responder) {
                responder.respond(list_commands());
              });
  for (const char* method : {"GET", "POST"}) {
    router_.add(method, url + "/{command}", {Right::see, Where::open},
                [this](const http::Request& request, http::Responder responder) {
                  responder.respond(command(request.params.at("command")));
                });
  }
  for (const char* name : {"/snapshot", "/snap"}) {
    router_.add("GET", url + name, {Right::own, Where::root},
                [this](const http::Request& request, http::Responder responder) {
                  give_snapshot(request, std::move(responder));
                });
  }
  for (const char* name : {"/shed_connections", "/shed"}) {
    router_.add("POST", url + name, {Right::own, Where::root},
                [this](const http::Request& request, http::Responder responder) {
                  shed(request, std::move(responder));
                });
  }
}

Result<access::Pass, http::Response> Admin::guard(const http::Request& request,
                                                  const access::Need& need) {
  const auto check = has_cluster_state_ ? refuse_unless_super : refuse_admin;
  const auto refusal = need.right > access::Right::see ? check(edge_, request) : std::nullopt;
  if (!refusal) {
    return access::Pass::to_all();
  }
  const std::string_view name = std::string_view(request.path).substr(request.path.rfind('/') + 1);
  const Json json =
      Json::object({{"command", name.starts_with("snap") ? "snapshot" : "shed_connections"},
                    {"error", refusal->why}});
  return http::json_response(refusal->status, to_string(json));
}

http::Response Admin::health() {
  const ClusterView view = edge_.view();
  const Json json = Json::object({{"alive", !view.failed}, {"reason", view.reason}});
  return http::json_response(view.failed ? service_unavailable : 200, to_string(json));
}

http::Response Admin::ready() {
  const ClusterView view = edge_.view();
  const bool ready = view.serving && !edge_.draining();
  const std::string reason = edge_.draining() ? "the server is shutting down" : view.reason;
  const Json json = Json::object({{"ready", ready}, {"reason", reason}});
  return http::json_response(ready ? 200 : service_unavailable, to_string(json));
}

http::Response Admin::list_commands() {
  Json names = Json::array();
  for (const AdminCommand& one : admin_commands()) {
    names.push(one.name);
  }
  return http::json_response(200, to_string(Json::object({{"commands", std::move(names)}})));
}

namespace {

// Goes out piece by piece, as its client takes it.
struct SnapshotOnItsWay {
  std::vector<Bytes> pieces;
  std::size_t given = 0;
  std::unique_ptr<http::ResponseStream> stream;

  void go_on() {
    if (stream == nullptr) {
      return;
    }
    if (given < pieces.size() && stream->write_record(pieces[given])) {
      pieces[given++] = Bytes();
      return;
    }
    stream->end();
    stream.reset();
  }
};

void send_snapshot(ForeignSnapshot snapshot, http::Responder& responder) {
  std::size_t size = 0;
  for (const Bytes& piece : snapshot.pieces) {
    size += piece.size();
  }
  http::Response head;
  head.headers.set("content-type", "application/octet-stream");
  head.headers.set("last_zxid",
                   fmt::format("0x{:x}", static_cast<std::uint64_t>(snapshot.last.value())));
  head.headers.set("snapshot_size", std::to_string(size));
  const auto sending = std::make_shared<SnapshotOnItsWay>();
  sending->pieces = std::move(snapshot.pieces);
  sending->stream = responder.stream(std::move(head));
  sending->stream->on_drained([sending] { sending->go_on(); });
  sending->stream->on_closed([sending] { sending->stream.reset(); });
  sending->go_on();
}

}  // namespace

void Admin::give_snapshot(const http::Request& request, http::Responder responder) {
  const auto refuse = [&responder](int status, const std::string& why) {
    const Json json = Json::object({{"command", "snapshot"}, {"error", why}});
    responder.respond(http::json_response(status, to_string(json)));
  };
  if (!options_.take_snapshot) {
    refuse(service_unavailable, "admin.snapshot.enabled is false");
    return;
  }
  const auto streaming = request.query.find("streaming");
  if (streaming != request.query.end() && streaming->second != "true") {
    refuse(400,
           "streaming=false is not supported: this server takes its own snapshots automatically");
    return;
  }
  const Instant now = edge_.lane().now();
  if (takes_snapshot_ || (snapshot_at_ && now - *snapshot_at_ < options_.snapshot_interval)) {
    refuse(too_many_requests, "rate limited: a snapshot was taken just now");
    return;
  }
  takes_snapshot_ = true;
  snapshot_at_ = now;
  Zxid applied;
  edge_.with_state([&](const znode::State& state) { applied = state.last_zxid(); });
  const auto answer = std::make_shared<http::Responder>(std::move(responder));
  const auto not_super = refuse_unless_super(edge_, request);
  options_.take_snapshot(applied, [this, answer, not_super](Result<ForeignSnapshot> snapshot) {
    takes_snapshot_ = false;
    // Below another path than the default one, only the walk for a snapshot finds it.
    has_cluster_state_ = snapshot ? snapshot->has_cluster_state : has_cluster_state_;
    const bool is_denied = snapshot && has_cluster_state_ && not_super.has_value();
    if (snapshot && !is_denied) {
      send_snapshot(std::move(snapshot).value(), *answer);
      return;
    }
    if (is_denied) {
      snapshot_at_.reset();  // a denied request must not use up the super user's turn
    }
    const Json json =
        Json::object({{"command", "snapshot"},
                      {"error", is_denied ? not_super->why : snapshot.error().message}});
    answer->respond(http::json_response(is_denied ? not_super->status : 500, to_string(json)));
  });
}

void Admin::shed(const http::Request& request, http::Responder responder) {
  const auto say = [](int status, Json json, const Json& error) {
    json.set("command", "shed_connections").set("error", error);
    return http::json_response(status, to_string(json));
  };
  const Result<Json> body = json::parse(request.body);
  const std::int64_t percent = body ? (*body)["percentage"].as_int(-1) : -1;
  if (percent < 0 || percent > 100) {
    responder.respond(
        say(400, Json::object(), "expected {\"percentage\": N} with N from 0 to 100"));
    return;
  }
  options_.shed(static_cast<unsigned>(percent),
                [say, percent, answer = std::make_shared<http::Responder>(std::move(responder))](
                    std::size_t count) {
                  answer->respond(say(200,
                                      Json::object({{"connections_shed", std::uint64_t{count}},
                                                    {"percentage_requested", percent}}),
                                      nullptr));
                });
}

// An unknown command is answered with 200, as by ZooKeeper: `error` says it.
http::Response Admin::command(std::string_view name) {
  const AdminCommand* command = find_admin_command(name);
  if (command == nullptr) {
    const std::string_view why = why_no_admin_command(name);
    const Json json = Json::object(
        {{"command", name},
         {"error", why.empty() ? fmt::format("Unknown command: {}", name) : std::string(why)}});
    return http::json_response(why.empty() ? 200 : not_implemented, to_string(json));
  }
  if (command->resets == AdminCommand::Resets::server) {
    edge_.reset_stats();
  } else if (command->resets == AdminCommand::Resets::connections) {
    edge_.reset_connection_stats();
  }
  return http::json_response(
      200, to_string(admin_answer(*command, edge_.facts(command->wanted), edge_.options())));
}

namespace {

// Under both names that ZooKeeper's counters have had: with `_total` since 3.10.
void add_counter(http::MetricsWriter& out, const NamedCounter& counter) {
  out.counter(counter.name).add(counter.value);
  if (!counter.name.ends_with("_total")) {
    out.counter(fmt::format("{}_total", counter.name)).add(counter.value);
  }
}

// One for each folder, named by the label "key".
void add_quota_counters(http::MetricsWriter& out,
                        const std::map<std::string, std::uint64_t>& counts) {
  if (counts.empty()) {
    return;
  }
  for (const char* end : {"", "_total"}) {
    auto family = out.counter(fmt::format("{}{}", quota_counter, end));
    for (const auto& [folder, count] : counts) {
      family.add({{"key", folder}}, count);
    }
  }
}

// In milliseconds, as ZooKeeper's.
void add_summary(http::MetricsWriter& out, const NamedSummary& summary) {
  const auto ms = [](std::int64_t us) {
    return http::MetricValue(fmt::format("{}.{:03}", us / 1000, us % 1000));
  };
  const Histogram& histogram = *summary.histogram;
  auto family = out.summary(summary.name);
  for (const unsigned percent : {50U, 90U, 99U}) {
    family.add({{"quantile", fmt::format("{}", percent / 100.0)}},
               ms(histogram.percentile_us(percent)));
  }
  family.add_totals({}, ms(histogram.sum_us()), histogram.count());
}

void add_histogram(http::MetricsWriter& out, const NamedHistogram& stage) {
  const auto seconds = [](std::int64_t us) {
    return http::MetricValue(fmt::format("{}.{:06}", us / 1'000'000, us % 1'000'000));
  };
  std::vector<http::MetricValue> bounds;
  std::vector<std::uint64_t> counts{stage.histogram->in_bucket(0)};
  for (const std::int64_t bound_us : Histogram::bounds_us) {
    bounds.push_back(seconds(bound_us));
    counts.push_back(stage.histogram->in_bucket(bounds.size()));
  }
  out.histogram(fmt::format("synod_{}_seconds", stage.name))
      .add_histogram({}, bounds, counts, seconds(stage.histogram->sum_us()));
}

}  // namespace

std::string metrics_text(const EdgeFacts& facts, const EdgeOptions& options) {
  http::MetricsWriter out;
  for (const NamedCounter& counter : counters_of(facts)) {
    add_counter(out, counter);
  }
  add_quota_counters(out, facts.cluster.quota_exceeded);
  for (const NamedSummary& summary : summaries_of(facts)) {
    add_summary(out, summary);
  }
  for (const auto& [key, value] : gauge_values(facts, options)) {
    if (is_number(value)) {
      out.gauge(without_prefix(key)).add(http::MetricValue(value));
    }
  }
  for (const NamedHistogram& stage : histograms_of(facts)) {
    add_histogram(out, stage);
  }
  return out.take();
}

}  // namespace synod::coordinator
