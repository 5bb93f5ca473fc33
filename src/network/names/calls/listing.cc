#include "network/names/calls/listing.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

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

// Names of apps have nothing that would need quoting.
std::string labels_of(const Pair& pair) {
  return fmt::format(R"(from="{}",to="{}")", shown(pair.from), shown(pair.to));
}

std::string counter_line(const char* name, const Pair& pair, std::uint64_t count) {
  return fmt::format("{}{{{},kind=\"{}\"}} {}\n", name, labels_of(pair), to_string(pair.kind),
                     count);
}

std::string histogram_lines(const Pair& pair, const Numbers& numbers) {
  const std::string labels = labels_of(pair);
  std::string lines;
  std::uint64_t below = 0;
  for (std::size_t i = 0; i < numbers.by_time.size(); ++i) {
    below += numbers.by_time[i];
    const std::string bound = i < time_bounds_us.size()
                                  ? fmt::format("{}", static_cast<double>(time_bounds_us[i]) / 1e6)
                                  : "+Inf";
    lines += fmt::format("synod_call_seconds_bucket{{{},le=\"{}\"}} {}\n", labels, bound, below);
  }
  return lines + fmt::format("synod_call_seconds_sum{{{}}} {}\nsynod_call_seconds_count{{{}}} {}\n",
                             labels, static_cast<double>(numbers.micros) / 1e6, labels, below);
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
      text +=
          "# HELP synod_calls_total Requests, or connections of other protocols, between two "
          "apps.\n"
          "# TYPE synod_calls_total counter\n";
      break;
    case Part::failures:
      text +=
          "# HELP synod_calls_failed_total Those with the status 5xx, or without an answer.\n"
          "# TYPE synod_calls_failed_total counter\n";
      break;
    case Part::times:
      text +=
          "# HELP synod_call_seconds Time from the head of a request to the head of its answer.\n"
          "# TYPE synod_call_seconds histogram\n";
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
    text += counter_line("synod_calls_total", pair, numbers.count);
  } else if (part_ == Part::failures) {
    text += counter_line("synod_calls_failed_total", pair, numbers.failed);
  } else if (part_ == Part::times && numbers.timed() != 0) {
    text += histogram_lines(pair, numbers);
  } else if (part_ == Part::json && numbers.count != 0) {
    text += (std::exchange(has_written_, true) ? "," : "") + json_row(pair, numbers, seconds_);
  }
}

}  // namespace synod::names::calls
