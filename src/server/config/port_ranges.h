// Ports in messages: consecutive ones as ranges, and the command that moves one.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace synod::cli {

struct PortRun {
  std::size_t first = 0;  // an index
  std::size_t count = 0;

  // "80" or "9000-9199"
  std::string from(std::int64_t port) const {
    const std::int64_t last = port + static_cast<std::int64_t>(count) - 1;
    return std::to_string(port) + (count == 1 ? "" : "-" + std::to_string(last));
  }
};

// Scripts may read the ports one by one, so as many as release 0.5.0 allowed stay single.
template <typename Port, typename Follows>
std::vector<PortRun> port_runs(const std::vector<Port>& ports, const Follows& follows) {
  constexpr std::size_t single_max = 100;
  std::vector<PortRun> runs;
  for (std::size_t i = 0; i < ports.size(); ++i) {
    if (i == 0 || ports.size() <= single_max || !follows(ports[i - 1], ports[i])) {
      runs.push_back({i, 0});
    }
    ++runs.back().count;
  }
  return runs;
}

inline std::string move_port_command(std::int64_t port) {
  constexpr std::int64_t shift = 10'000;
  return "synod compose up -d --move-port " + std::to_string(port) + "=" +
         std::to_string(port % (2 * shift) + shift);
}

}  // namespace synod::cli
