// What was carried between two apps: how much, how long it took, and how it ended. As Prometheus
// reads it.
//
// Memory   Some numbers for each pair.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "platform/base/instant.h"
#include "platform/http/prometheus.h"

namespace synod::ingress {

class Counts {
 public:
  // `status` 0: the caller went away before the answer.
  void add(const std::string& from, const std::string& to, int status, Duration took);
  void add_bytes(const std::string& from, const std::string& to, std::uint64_t in,
                 std::uint64_t out);
  void write(http::MetricsWriter& out) const;

 private:
  static constexpr std::array<double, 11> bounds{0.005, 0.01, 0.025, 0.05, 0.1, 0.25,
                                                 0.5,   1,    2.5,   5,    10};
  struct Pair {
    std::map<int, std::uint64_t> by_status;
    std::array<std::uint64_t, bounds.size() + 1> by_time{};
    double seconds = 0;
    std::uint64_t in = 0;
    std::uint64_t out = 0;
  };

  std::map<std::pair<std::string, std::string>, Pair> pairs_;
};

}  // namespace synod::ingress
