#include "network/names/calls/listing.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "platform/http/prometheus.h"
#include "platform/json/writer.h"

namespace synod::names::calls {
namespace {

constexpr std::size_t pairs_in_a_step = 50;

std::string shown(const std::string& app) {
  return app == outside ? "outside" : app.empty() ? "" : "/" + app;
}

double rounded(double value) { return std::round(value * 100) / 100; }

std::string json_row(const Pair& pair, const Numbers& numbers, double seconds) {
  json::Writer out;
  out.begin_object().field("from", shown(pair.from)).field("to", shown(pair.to));
  out.field("kind", to_string(pair.kind));
  out.field("count", numbers.count).field("failed", numbers.failed);
  out.field("per_second", rounded(static_cast<double>(numbers.count) / seconds));
  if (const std::uint64_t timed = numbers.timed(); timed != 0) {
    out.field("mean_ms", rounded(static_cast<double>(numbers.micros / timed) / 1000));
  } else {
    out.key("mean_ms").null();
  }
  if (const auto within = numbers.within_us(99)) {
    out.field("p99_ms", static_cast<double>(*within) / 1000);
  } else {
    out.key("p99_ms").null();
  }
  return out.end_object().take();
}

constexpr char calls_metric[] = "synod_calls_total";
constexpr char failures_metric[] = "synod_calls_failed_total";
constexpr char times_metric[] = "synod_call_seconds";

void add_count(http::MetricFamily family, const Pair& pair, std::uint64_t count) {
  family.add({{"from", shown(pair.from)}, {"to", shown(pair.to)}, {"kind", to_string(pair.kind)}},
             count);
}

void add_times(http::MetricFamily family, const Pair& pair, const Numbers& numbers) {
  const auto seconds = [](auto micros) { return static_cast<double>(micros) / 1e6; };
  std::array<double, time_bounds_us.size()> bounds{};
  std::transform(time_bounds_us.begin(), time_bounds_us.end(), bounds.begin(), seconds);
  family.add_histogram({{"from", shown(pair.from)}, {"to", shown(pair.to)}}, bounds,
                       numbers.by_time, seconds(numbers.micros));
}

}  // namespace

Listing::Listing(const Traffic& traffic, Instant now, access::Pass pass, std::string app,
                 Format format)
    : traffic_(traffic),
      now_(now),
      seconds_(std::max(static_cast<double>(traffic.span(now).millis()) / 1000, 1.0)),
      pass_(std::move(pass)),
      sees_all_(pass_.may_everywhere(access::Right::see)),
      app_(std::move(app)),
      part_(format == Format::json ? Part::json : Part::counts) {}

void Listing::begin_part(Bytes& text) const {
  switch (part_) {
    case Part::json:
      text += fmt::format(R"({{"seconds":{},"calls":[)", std::lround(seconds_));
      break;
    case Part::counts:
      http::MetricFamily(text, calls_metric)
          .declare("counter",
                   "HTTP requests, or connections of other protocols, between two apps.");
      break;
    case Part::failures:
      http::MetricFamily(text, failures_metric)
          .declare("counter", "Requests that got a 5xx status or no response.");
      break;
    case Part::times:
      http::MetricFamily(text, times_metric)
          .declare("histogram", "Time from the request header to the response header.");
      break;
  }
}

bool Listing::write_more(Bytes& text) {
  if (!std::exchange(has_begun_, true)) {
    begin_part(text);
  }
  if (!is_walked_) {
    const auto& pairs = traffic_.pairs();
    auto next = last_ ? pairs.upper_bound(*last_) : pairs.begin();
    for (std::size_t done = 0; next != pairs.end() && done < pairs_in_a_step; ++next, ++done) {
      look_at(next->first, next->second, text);
      last_ = next->first;
    }
    is_walked_ = next == pairs.end();
    return true;
  }
  if (!nameless_.empty()) {
    const auto one = nameless_.extract(nameless_.begin());
    write(one.key(), one.mapped(), text);
    return true;
  }
  if (part_ == Part::json || part_ == Part::times) {
    text += part_ == Part::json ? "]}" : "";
    return false;
  }
  part_ = part_ == Part::counts ? Part::failures : Part::times;
  has_begun_ = is_walked_ = false;
  last_.reset();
  return true;
}

bool Listing::sees(const std::string& app) const {
  return sees_all_ || pass_.may(access::Right::see, "/" + app);
}

void Listing::look_at(const Pair& pair, const Traffic::Record& record, Bytes& text) {
  if ((!app_.empty() && pair.to != app_ && pair.from != app_) || !sees(pair.to)) {
    return;
  }
  const Numbers numbers = part_ == Part::json ? record.lately(now_) : record.total();
  if (pair.from == outside || (!pair.from.empty() && sees(pair.from))) {
    write(pair, numbers, text);
  } else if (app_.empty() || pair.to == app_) {  // else it would tell whom a hidden app calls
    nameless_[{"", pair.to, pair.kind}] += numbers;
  }
}

void Listing::write(const Pair& pair, const Numbers& numbers, Bytes& text) {
  if (part_ == Part::counts) {
    add_count({text, calls_metric}, pair, numbers.count);
  } else if (part_ == Part::failures) {
    add_count({text, failures_metric}, pair, numbers.failed);
  } else if (part_ == Part::times && numbers.timed() != 0) {
    add_times({text, times_metric}, pair, numbers);
  } else if (part_ == Part::json && numbers.count != 0) {
    text += (std::exchange(has_written_, true) ? "," : "") + json_row(pair, numbers, seconds_);
  }
}

}  // namespace synod::names::calls
