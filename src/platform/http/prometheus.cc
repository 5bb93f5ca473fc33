#include "platform/http/prometheus.h"

#include <fmt/format.h>

#include <cmath>

#include "platform/base/check.h"
#include "platform/base/text/strings.h"
#include "platform/json/utf8.h"

namespace synod::http {
namespace {

// Prometheus rejects the whole scrape for one label that is not UTF-8.
void append_metric_text(std::string& out, std::string_view text, bool is_quoted) {
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t begin = at;
    const auto point = json::decode_utf8(text, at);
    if (!point) {
      out += "\xEF\xBF\xBD";
    } else if (*point == '\n') {
      out += "\\n";
    } else {
      out += *point == '\\' || (is_quoted && *point == '"') ? "\\" : "";
      out += text.substr(begin, at - begin);
    }
  }
}

}  // namespace

MetricValue::MetricValue(double value)
    : text(std::isnan(value)   ? "NaN"
           : std::isinf(value) ? (value > 0 ? "+Inf" : "-Inf")
                               : fmt::format("{}", value)) {}

MetricValue::MetricValue(Duration value) : MetricValue(static_cast<double>(value.nanos()) / 1e9) {}

MetricFamily::MetricFamily(std::string& text, std::string_view name) : text_(text) {
  for (const char c : name) {
    const char lower = text::to_lower(c);
    const bool is_digit = c >= '0' && c <= '9';
    name_ += (lower >= 'a' && lower <= 'z') || (is_digit && !name_.empty()) ? c : '_';
  }
}

MetricFamily& MetricFamily::declare(std::string_view type, std::string_view help) {
  if (!help.empty()) {
    text_ += fmt::format("# HELP {} ", name_);
    append_metric_text(text_, help, false);
    text_ += '\n';
  }
  text_ += fmt::format("# TYPE {} {}\n", name_, type);
  return *this;
}

void MetricFamily::sample(std::string_view suffix, const MetricLabels& labels,
                          const MetricValue& value) {
  text_.append(name_).append(suffix);
  const char* separator = "{";
  for (const auto& [name, content] : labels) {
    text_.append(std::exchange(separator, ",")).append(name).append("=\"");
    append_metric_text(text_, content, true);
    text_ += '"';
  }
  text_.append(labels.empty() ? " " : "} ").append(value.text).append("\n");
}

void MetricFamily::add_histogram(const MetricLabels& labels, std::span<const double> bounds,
                                 std::span<const std::uint64_t> counts, const MetricValue& sum) {
  add_histogram(labels, std::vector<MetricValue>(bounds.begin(), bounds.end()), counts, sum);
}

void MetricFamily::add_histogram(const MetricLabels& labels, const std::vector<MetricValue>& bounds,
                                 std::span<const std::uint64_t> counts, const MetricValue& sum) {
  SYNOD_CHECK(counts.size() == bounds.size() + 1);
  MetricLabels bucket = labels;
  bucket.emplace_back("le", "");
  std::uint64_t total = 0;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    total += counts[i];
    bucket.back().second = i < bounds.size() ? bounds[i].text : "+Inf";
    sample("_bucket", bucket, total);
  }
  add_totals(labels, sum, total);
}

void MetricFamily::add_totals(const MetricLabels& labels, const MetricValue& sum,
                              std::uint64_t count) {
  sample("_sum", labels, sum);
  sample("_count", labels, count);
}

void MetricsWriter::add_steps(const ports::Steps& steps) {
  gauge("synod_longest_step_seconds", "Longest recent event loop task, in elapsed time.")
      .add({{"what", steps.longest.what}}, steps.longest.took);
  gauge("synod_busiest_step_seconds", "Longest recent event loop task, in CPU time.")
      .add({{"what", steps.busiest.what}}, steps.busiest.worked);
}

Response metrics_response(std::string text) {
  return Response{200, {{"Content-Type", metrics_content_type}}, std::move(text)};
}

bool accepts_prometheus(const Request& request) {
  const std::string accept = text::to_lower(request.headers.get("Accept"));
  bool names_text = false;
  for (const std::string_view range : text::split(accept, ',')) {
    const std::string_view type = text::trim(range.substr(0, range.find(';')));
    if (type == "application/json") {
      return false;
    }
    names_text = names_text || type == "text/plain" || type == "application/openmetrics-text";
  }
  return names_text;
}

}  // namespace synod::http
