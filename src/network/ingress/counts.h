// What the ingress carried to each app: how much, how long it took, and how it ended. As Prometheus
// reads it.
//
// Memory   Some numbers for each app.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "network/proxy/proxy.h"
#include "platform/http/prometheus.h"

namespace synod::ingress {

class Counts {
 public:
  void add(const proxy::FinishedRequest& finished);
  void remove(const std::string& app) { by_app_.erase(app); }
  std::vector<std::string> apps() const;
  void write(http::MetricsWriter& out) const;

 private:
  static constexpr std::array<double, 11> bounds{0.005, 0.01, 0.025, 0.05, 0.1, 0.25,
                                                 0.5,   1,    2.5,   5,    10};
  struct Totals {
    std::map<int, std::uint64_t> by_status;
    std::array<std::uint64_t, bounds.size() + 1> by_time{};
    double seconds = 0;
    std::uint64_t in = 0;
    std::uint64_t out = 0;
  };

  std::map<std::string, Totals, std::less<>> by_app_;
};

}  // namespace synod::ingress
