// How many instances one app needs.
//
// Source      Kubernetes' HorizontalPodAutoscaler: the ratio, its tolerance, the stabilization
//             window.
// Invariants  S1 The count never grows beyond `max` or the quota, and never shrinks below `min`.
//             S2 Within the bounds it shrinks only after a whole window with complete data, no
//                rollout and no change of the count, and then only to what the window's peak needs.
//             S3 It grows only for a load that is over a tenth above the target. With S2, a load
//                that varies by less than that, or within each window, causes no flapping.
// Purity      Same observations, same decisions.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/services/core/types.h"

namespace synod::autoscale {

struct Sample {
  std::int64_t at_ms = 0;      // by its agent's clock
  std::int64_t used_ms = 0;    // of CPU time
  std::int64_t mem_milli = 0;  // thousandths of a MiB
};

struct Task {
  std::string id;
  bool is_warm = false;  // ready, and past its start
  std::optional<Sample> usage = {};
};

// About one a second.
struct Observation {
  Instant now;
  services::core::Autoscale policy;
  std::uint32_t instances = 0;
  std::uint32_t allowed = 0;  // by the quotas
  std::int64_t cpus_milli = 0;
  std::int64_t cpus_limit_milli = 0;  // at which an instance may be throttled
  bool is_rolling_out = false;
  bool are_nodes_heard = false;  // else requests may be missing from the count
  std::uint64_t requests = 0;    // so far
  std::vector<Task> tasks = {};  // that run
  std::uint32_t unplaced = 0;    // instances that wait for a node, and are not known to have run
  std::int64_t mem_milli = 0;
};

struct Decision {
  std::uint32_t instances = 0;
  std::string reason;  // docs/autoscaling.md
  std::string message;
};

class Scaler {
 public:
  Decision decide(const Observation& seen);

 private:
  struct Load {
    std::int64_t demand = 0;  // in thousandths of an instance at its target
    bool is_complete = false;
    std::string text = {};
  };
  struct Meter {
    Sample last;
    Instant heard_at;
    std::optional<std::int64_t> cpus_milli = {};
  };
  using Series = std::deque<std::pair<Instant, std::int64_t>>;

  void read_meters(const Observation& seen);
  Load cpu_load(const Observation& seen) const;
  Load memory_load(const Observation& seen) const;
  Load request_load(const Observation& seen);
  Load lasting_load(const Observation& seen);

  std::map<std::string, Meter> meters_;  // of warm tasks
  Series requests_;
  Series recent_;  // demands
  Series peaks_;   // of the window: each is higher than all later ones
  // How many instances have run at once, and so are missed. At first all are assumed to have:
  // a new leader cannot tell an unplaced one from one on a silent node.
  std::size_t expected_ = SIZE_MAX;
  Instant calm_since_;
  std::optional<Observation> last_;
};

}  // namespace synod::autoscale
