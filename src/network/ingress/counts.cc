#include "network/ingress/counts.h"

#include <algorithm>
#include <ranges>

namespace synod::ingress {

void Counts::add(const proxy::FinishedRequest& finished) {
  const auto known = by_app_.find(finished.app);
  Totals& totals = known != by_app_.end() ? known->second : by_app_[std::string(finished.app)];
  ++totals.by_status[finished.status];
  const double seconds = static_cast<double>(finished.took.nanos()) / 1e9;
  const auto bound = std::lower_bound(bounds.begin(), bounds.end(), seconds);
  ++totals.by_time[static_cast<std::size_t>(bound - bounds.begin())];
  totals.seconds += seconds;
  totals.in += finished.bytes_in;
  totals.out += finished.bytes_out;
}

std::vector<std::string> Counts::apps() const {
  return std::vector<std::string>(std::from_range, std::views::keys(by_app_));
}

void Counts::write(http::MetricsWriter& out) const {
  auto requests = out.counter("synod_requests_total",
                              "Requests by response status; 0: the client disconnected first.");
  for (const auto& [app, totals] : by_app_) {
    for (const auto& [status, count] : totals.by_status) {
      requests.add({{"from", "ingress"}, {"to", "/" + app}, {"code", std::to_string(status)}},
                   count);
    }
  }
  auto times = out.histogram("synod_request_seconds",
                             "Time from the request header to the end of the response.");
  for (const auto& [app, totals] : by_app_) {
    times.add_histogram({{"from", "ingress"}, {"to", "/" + app}}, bounds, totals.by_time,
                        totals.seconds);
  }
  auto bytes =
      out.counter("synod_carried_bytes_total", "Bytes of requests (in) and responses (out).");
  for (const auto& [app, totals] : by_app_) {
    bytes.add({{"from", "ingress"}, {"to", "/" + app}, {"way", "in"}}, totals.in);
    bytes.add({{"from", "ingress"}, {"to", "/" + app}, {"way", "out"}}, totals.out);
  }
}

}  // namespace synod::ingress
