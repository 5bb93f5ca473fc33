// Metrics in Prometheus' text format.
//
//   MetricsWriter out;
//   out.gauge("synod_ingress_connections", "Open client connections.").add(count);
//   auto restarts = out.counter("synod_app_restarts_total", "Instances restarted.");
//   for (...) restarts.add({{"app", id}}, app.restarts);
//   responder.respond(metrics_response(out.take()));
//
// The format requires that a family is declared once and that its samples are adjacent: finish one
// before you begin the next.
//
// Source   Prometheus, "Exposition formats", text format 0.0.4.
// Threads  plain values.
#pragma once

#include <concepts>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/base/instant.h"
#include "platform/http/message.h"
#include "platform/ports/steps.h"

namespace synod::http {

inline constexpr const char* metrics_content_type = "text/plain; version=0.0.4; charset=utf-8";

// Names are the caller's constants; values may be any bytes.
using MetricLabels = std::vector<std::pair<std::string_view, std::string>>;

// Integers are written exactly, durations as seconds.
struct MetricValue {
  template <std::integral T>
  MetricValue(T value) : text(std::to_string(value)) {}
  MetricValue(double value);
  MetricValue(Duration value);
  // A number that is already spelled out.
  explicit MetricValue(std::string number) : text(std::move(number)) {}

  std::string text;
};

// Appends the samples of one metric to a text, which must outlive it.
class MetricFamily {
 public:
  // Characters that a metric name may not have become '_': "master/elected" is master_elected.
  MetricFamily(std::string& text, std::string_view name);

  // The lines HELP (unless empty) and TYPE.
  MetricFamily& declare(std::string_view type, std::string_view help);

  void add(const MetricValue& value) { add({}, value); }
  void add(const MetricLabels& labels, const MetricValue& value) { sample("", labels, value); }
  // `counts` are per bucket, not cumulative. There is one more than `bounds`, for +Inf.
  void add_histogram(const MetricLabels& labels, std::span<const double> bounds,
                     std::span<const std::uint64_t> counts, const MetricValue& sum);
  // For bounds whose spelling is fixed: it is part of the identity of a series.
  void add_histogram(const MetricLabels& labels, const std::vector<MetricValue>& bounds,
                     std::span<const std::uint64_t> counts, const MetricValue& sum);
  // The _sum and _count of a summary, after its quantiles.
  void add_totals(const MetricLabels& labels, const MetricValue& sum, std::uint64_t count);

 private:
  void sample(std::string_view suffix, const MetricLabels& labels, const MetricValue& value);

  std::string& text_;
  std::string name_;
};

class MetricsWriter {
 public:
  MetricFamily gauge(std::string_view name, std::string_view help = {}) {
    return MetricFamily(text_, name).declare("gauge", help);
  }
  MetricFamily counter(std::string_view name, std::string_view help = {}) {
    return MetricFamily(text_, name).declare("counter", help);
  }
  MetricFamily histogram(std::string_view name, std::string_view help = {}) {
    return MetricFamily(text_, name).declare("histogram", help);
  }
  MetricFamily summary(std::string_view name, std::string_view help = {}) {
    return MetricFamily(text_, name).declare("summary", help);
  }
  // synod_longest_step_seconds and synod_busiest_step_seconds of an event loop.
  void add_steps(const ports::Steps& steps);

  std::string take() { return std::exchange(text_, {}); }

 private:
  std::string text_;
};

// 200, with the content type of the format.
Response metrics_response(std::string text);

// For a route that also serves JSON: whether Accept names the text format or OpenMetrics, and not
// JSON. False without Accept and for */*.
bool accepts_prometheus(const Request& request);

}  // namespace synod::http
