// Which instances answer badly although their health checks pass, and how many requests wait at
// each.
//
// Five bad responses in a row eject an instance for 10 s. Then one request tries it, and each
// further failure doubles the time, up to a minute. At most half of a version's instances are
// ejected, so a canary's errors stay visible and the only instance always serves.
//
// Purity  Pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "network/names/core/table.h"
#include "platform/base/instant.h"

namespace synod::names::core {

inline constexpr Duration slow_at_least = Duration::millis(500);

class Outliers {
 public:
  struct Record {
    int failures = 0;   // in a row
    Duration latency;   // a moving average; zero: unknown
    Duration ejection;  // its last length; zero: it has answered well since
    Instant until;
  };
  // A request counts as waiting while this is held.
  using Pending = std::shared_ptr<Record>;
  struct Load {
    bool is_ejected = false;
    bool is_failing = false;
    std::int64_t pending = 0;
  };

  Pending begin(const Row& row, const std::string& id) { return record_of(row, id); }
  // Whether a response after that time is far slower than those of all other instances.
  bool note_latency(const Row& row, Record& record, Duration took);
  // False if it has changed nothing.
  bool note_outcome(const Row& row, const std::string& id, bool is_bad, Instant now);

  Load load_of(const Row& row, const std::string& id, Instant now) const;
  void forget(const std::string& app) { apps_.erase(app); }

 private:
  const Pending& record_of(const Row& row, const std::string& id);
  bool may_eject(const Row& row, const Instance& instance, Instant now) const;

  std::map<std::string, std::map<std::string, Pending>> apps_;  // by app and instance
};

}  // namespace synod::names::core
