#include "network/ingress/counts.h"

#include <fmt/format.h>

#include <algorithm>

namespace synod::ingress {

void Counts::add(const std::string& from, const std::string& to, int status, Duration took) {
  Pair& pair = pairs_[{from, to}];
  ++pair.by_status[status];
  const double seconds = static_cast<double>(took.nanos()) / 1e9;
  const auto bound = std::lower_bound(bounds.begin(), bounds.end(), seconds);
  ++pair.by_time[static_cast<std::size_t>(bound - bounds.begin())];
  pair.seconds += seconds;
}

void Counts::add_bytes(const std::string& from, const std::string& to, std::uint64_t in,
                       std::uint64_t out) {
  Pair& pair = pairs_[{from, to}];
  pair.in += in;
  pair.out += out;
}

std::string Counts::text() const {
  const auto labels_of = [](const auto& names) {
    return fmt::format("from=\"{}\",to=\"{}\"", names.first, names.second);
  };
  std::string out =
      "# HELP synod_requests_total Requests by the status of their answers; 0: the caller left.\n"
      "# TYPE synod_requests_total counter\n";
  for (const auto& [names, pair] : pairs_) {
    for (const auto& [status, count] : pair.by_status) {
      out += fmt::format("synod_requests_total{{{},code=\"{}\"}} {}\n", labels_of(names), status,
                         count);
    }
  }
  out +=
      "# HELP synod_request_seconds Time from a request's head to the end of its answer.\n"
      "# TYPE synod_request_seconds histogram\n";
  for (const auto& [names, pair] : pairs_) {
    std::uint64_t below = 0;
    for (std::size_t i = 0; i < pair.by_time.size(); ++i) {
      below += pair.by_time[i];
      const std::string bound = i < bounds.size() ? fmt::format("{}", bounds[i]) : "+Inf";
      out += fmt::format("synod_request_seconds_bucket{{{},le=\"{}\"}} {}\n", labels_of(names),
                         bound, below);
    }
    out += fmt::format("synod_request_seconds_sum{{{}}} {}\n", labels_of(names), pair.seconds);
    out += fmt::format("synod_request_seconds_count{{{}}} {}\n", labels_of(names), below);
  }
  out +=
      "# HELP synod_carried_bytes_total Bytes of requests (in) and answers (out).\n"
      "# TYPE synod_carried_bytes_total counter\n";
  for (const auto& [names, pair] : pairs_) {
    out +=
        fmt::format("synod_carried_bytes_total{{{},way=\"in\"}} {}\n", labels_of(names), pair.in);
    out +=
        fmt::format("synod_carried_bytes_total{{{},way=\"out\"}} {}\n", labels_of(names), pair.out);
  }
  return out;
}

}  // namespace synod::ingress
