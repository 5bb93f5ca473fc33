#include "network/ingress/counts.h"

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

void Counts::write(http::MetricsWriter& out) const {
  auto requests = out.counter("synod_requests_total",
                              "Requests by response status; 0: the client disconnected first.");
  for (const auto& [names, pair] : pairs_) {
    for (const auto& [status, count] : pair.by_status) {
      requests.add({{"from", names.first}, {"to", names.second}, {"code", std::to_string(status)}},
                   count);
    }
  }
  auto times = out.histogram("synod_request_seconds",
                             "Time from the request header to the end of the response.");
  for (const auto& [names, pair] : pairs_) {
    times.add_histogram({{"from", names.first}, {"to", names.second}}, bounds, pair.by_time,
                        pair.seconds);
  }
  auto bytes =
      out.counter("synod_carried_bytes_total", "Bytes of requests (in) and responses (out).");
  for (const auto& [names, pair] : pairs_) {
    bytes.add({{"from", names.first}, {"to", names.second}, {"way", "in"}}, pair.in);
    bytes.add({{"from", names.first}, {"to", names.second}, {"way", "out"}}, pair.out);
  }
}

}  // namespace synod::ingress
